/** Runs `backup --log`: adds the new records of the WAL to the archive. When they continue no set, it takes one first. */

import { ClientError } from '../../client/client-error.js'
import { type LogSource, openSurvivingWal } from '../../engine/index.js'
import { endNsOf } from '../../operations/backup/archive/chain.js'
import { type Extension, extendArchive, NoStartError } from '../../operations/backup/archive/extend-archive.js'
import { isEndCutOff } from '../../operations/backup/archive/list-archive.js'
import { BackupError } from '../../operations/backup/backup-error.js'
import { isSameHistory } from '../../operations/backup/history.js'
import { readOrigins } from '../../operations/backup/made-order.js'
import type { Manifest } from '../../operations/backup/repository/manifest.js'
import { Repository } from '../../operations/backup/repository/repository.js'
import { formatTimeNs } from '../../operations/backup/set-id.js'
import { OperationError } from '../failure/operation-error.js'
import { formatBytes, formatCounted } from '../progress/format-quantity.js'
import { keepFlags, selectionFlags } from './backup-flags.js'
import { type BackupSource, withBackupSource } from './open-backup-source.js'
import { type BackupJob, type CreateFlags, takeSet, withBackupJob } from './run-create-command.js'

export interface Archived extends Extension {
  /** Null when the archive needed none. */
  readonly newSet: Manifest | null
}

const REFUSED_FLAGS = [
  [Object.keys(selectionFlags), 'the archive has all changes of a server', 'select a part when you restore'],
  [Object.keys(keepFlags), 'it removes nothing', 'give that flag to the nightly backup, or to backup prune'],
  [['metrics-file'], 'that file describes a set', "the server's /metrics has the age of the archive"],
  [['dry-run'], 'it only adds records', 'hyperbyte backup list shows where the archive ends'],
] as const

export async function runLogCommand(flags: CreateFlags, program: string): Promise<Archived> {
  for (const [names, reason, hint] of REFUSED_FLAGS) {
    const given = names.find((name) => (Reflect.get(flags, name) ?? false) !== false)
    if (given !== undefined)
      throw new OperationError(`--log cannot be used with --${given}: ${reason}`, { exit: 'usage', hint })
  }
  return await withBackupJob(flags, async (job) => {
    if (flags.wal === undefined) return await withBackupSource(flags, (source) => archiveServer(source, job, program))
    const source = await openSurvivingWal(flags.wal)
    return { newSet: null, ...(await extend(await Repository.open(job.store), source, job)) }
  })
}

async function archiveServer(source: BackupSource, job: BackupJob, program: string): Promise<Archived> {
  const log = source.log()
  // A server without a WAL refuses `state`, and so gets no repository.
  const create = () => log.state().then(() => Repository.openOrCreate(job.store, job.pace.signal))
  const repository = (await Repository.openIfThere(job.store)) ?? (await create())
  try {
    const extension = await extendWithStandIns(repository, source, job)
    if (!(await isEndCutOff(repository, extension.chain))) return { newSet: null, ...extension }
    job.pace.warn('backup verify has found damage in the archive, so a new set is taken')
  } catch (error) {
    if (!(error instanceof NoStartError)) throw error
    const last = (await repository.completeSets()).at(-1)
    if (last !== undefined)
      job.pace.warn(`${error.message}, so a new set is taken; changes before it that no backup has cannot be restored`)
  }
  const previous = (await readOrigins(repository)).at(-1)
  const { manifest: newSet } = await takeSet(source, job, { selection: null, program })
  if (previous !== undefined && !isSameHistory(previous.restores, newSet.restores ?? []))
    job.pace.warn('if this server is a restored copy for a trial, give it a repository of its own')
  const extension = await extend(repository, log, job).catch((cause) => {
    if (!(cause instanceof NoStartError)) throw cause
    const hint = "raise data.backup-log-size, or free space on the server's disk"
    throw new BackupError('conflict', `the server has not kept its WAL since the new set ${newSet.id}`, { hint, cause })
  })
  return { newSet, ...extension }
}

/** A node that has stood in is the only one whose WAL has the end of the outage, so it is archived once more. */
async function extendWithStandIns(repository: Repository, source: BackupSource, job: BackupJob): Promise<Extension> {
  const first = await extend(repository, source.log(), job)
  const others = first.standIns.length === 0 ? [] : (source.laterLogs?.() ?? [])
  if (others.length === 0) return first
  for (const log of others) {
    try {
      if (first.standIns.includes((await log.state()).nodeId)) await extend(repository, log, job)
    } catch (error) {
      if (!(error instanceof NoStartError || error instanceof ClientError)) throw error
      job.pace.warn(`the archive may lack the end of an outage of node ${first.chain.node}: ${error.message}`)
    }
  }
  // Now this chain is the newest again, so the next run leaves the others alone.
  const last = await extend(repository, source.log(), job)
  return { ...last, recordCount: first.recordCount + last.recordCount, addedBytes: first.addedBytes + last.addedBytes }
}

function extend(repository: Repository, source: LogSource, { flags, pace }: BackupJob): Promise<Extension> {
  return extendArchive({ repository, source, waitLockMs: flags['wait-lock'], pace })
}

export function describeArchived({ chain, newSet, recordCount, addedBytes }: Archived): string {
  return [
    ...(newSet === null ? [] : [`backup ${newSet.id}  ${newSet.type}, for the archive to start from`]),
    `archived ${formatCounted(recordCount, 'record')} of the WAL, ${formatBytes(addedBytes)}`,
    `  restore --at reaches from ${formatTimeNs(chain.spans[0].fromNs)} to ${formatTimeNs(endNsOf(chain))}`,
  ].join('\n')
}

export function archivedDocument({ chain, newSet, recordCount, addedBytes }: Archived, repo: string) {
  return {
    schema: 'hyperbyte.backup.log/1',
    repo,
    instance: chain.instance,
    node: chain.node,
    new_set: newSet?.id ?? null,
    records: recordCount,
    added_bytes: String(addedBytes),
    from: formatTimeNs(chain.spans[0].fromNs),
    to: formatTimeNs(endNsOf(chain)),
  }
}
