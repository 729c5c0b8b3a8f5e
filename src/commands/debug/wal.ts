/** Lists the records of the WAL, finds damage, and repairs it. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { yesFlag } from '../../cli/confirm-destruction.ts'
import { readLog } from '../../cli/debug/read-log.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { type ListOptions, listShapeFlags } from '../../cli/output/list-table.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import type { DebugLog } from '../../client/documents/debug-documents.ts'
import { counted } from '../../client/text/format-number.ts'
import { shell } from '../../engine/client.ts'
import type { StoreRepairOutcome } from '../../engine/index.ts'

export default class DebugWal extends BaseCommand {
  static override summary = 'List the records of the WAL, find damage, and repair it'
  static override description = `With --data-dir the command also reads a WAL that the server refuses to open.

--repair makes a data directory usable again when its WAL or registry is damaged or lacks files. It copies everything that is still good to new files, keeps the old files, and lists what is lost.

EXIT CODES
  0 the WAL is good, or was repaired   4 server unreachable   5 not an admin   6 no such data directory   8 it is damaged
  9 the data directory is in use`
  static override seeAlso = ['debug verify', 'restore']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --from 1 --count 20',
    '<%= config.bin %> <%= command.id %> --type delete',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --repair --yes',
  ]
  static override flags = {
    ...targetFlags,
    ...yesFlag,
    ...listShapeFlags,
    from: Flags.string({ helpValue: 'SEQUENCE', summary: 'List the records from this sequence number on.' }),
    count: Flags.integer({
      min: 0,
      max: 10_000,
      helpValue: 'N',
      summary: 'List at most this many records [default: 20 with --from or --type, else none].',
    }),
    type: Flags.option({ options: ['points', 'delete', 'drop'] as const })({ summary: 'List records of this type.' }),
    repair: Flags.boolean({
      dependsOn: ['data-dir'],
      summary: 'Copy the good parts of WAL and registry to new files, and keep the old ones.',
    }),
  }

  async run() {
    const { flags } = await this.parse(DebugWal)
    const { from = '0', type } = flags
    if (!/^\d{1,18}$/.test(from)) {
      throw new OperationError(shell`--from ${from} is not the sequence number of a record`, { exit: 'usage' })
    }
    const isListed = flags.from !== undefined || type !== undefined
    const log = await readLog(flags, { from, type, count: flags.count ?? (isListed ? LISTED_COUNT : 0) })
    this.log(renderLog(log, flags))
    const repair = flags.repair ? await this.#repair(flags['data-dir']!, log, flags.yes) : null
    if (log.damage !== null && repair === null) process.exitCode = exitCode('mismatch')
    return {
      schema: 'hyperbyte.debug.wal/1',
      ...log,
      repaired_copy: repair?.copies[0] ?? null,
      repaired_copies: repair?.copies ?? [],
      losses: repair?.losses ?? [],
    }
  }

  async #repair(dataDir: string, { damage }: DebugLog, isAgreed: boolean): Promise<StoreRepairOutcome | null> {
    if (damage === null) {
      this.note('there is nothing to repair')
      return null
    }
    if (!isAgreed) {
      throw new OperationError(`repair loses everything that cannot be read: ${damage.reason}`, {
        exit: 'usage',
        hint: 'add --yes to repair; the damaged files are kept',
      })
    }
    const { repairStores } = await import('../../engine/index.ts')
    const repair = await repairStores(dataDir, new Date())
    if (repair === null) return null
    const word =
      repair.losses.length === 0
        ? 'repaired; nothing is known to be lost'
        : 'repaired; the following could not be recovered:'
    this.log([word, ...repair.losses.map((loss) => `  ${loss}`)].join('\n'))
    if (repair.copies.length > 0) this.log(`the damaged files are in ${repair.copies.join(' and ')}`)
    return repair
  }
}

const LISTED_COUNT = 20

function renderLog(log: DebugLog, options: ListOptions): string {
  const rows = log.listed.map((record) => [
    record.sequence,
    record.type,
    formatBytes(record.bytes),
    record.time ?? '–',
    record.database,
    record.retention_policy,
    record.flushed ? 'in files' : '',
  ])
  const table =
    rows.length === 0
      ? ''
      : `${textColumns(['#RECORD', 'TYPE', '#SIZE', 'TIME', 'DATABASE', 'POLICY', 'STATE'], rows, options)}\n`
  const facts = `${counted(log.records, 'record')}, ${formatBytes(log.bytes)}; up to ${log.flushed_sequence} in files, last ${log.last_sequence}`
  const { damage } = log
  const word =
    damage === null
      ? '✓ good'
      : `✗ damaged: ${damage.reason}; ${damage.lost_bytes} bytes cannot be used\n  → hyperbyte debug wal --data-dir DIR --repair`
  return `${table}${facts}\n${word}`
}
