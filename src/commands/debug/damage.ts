/** Lists stored rows that are lost or unreadable, and lets the operator accept the loss. */

import { join } from 'node:path'
import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.ts'
import { copyCommands } from '../../cli/debug/copy-commands.ts'
import { type DebugSource, withDebugSource } from '../../cli/debug/debug-source.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { type ListOptions, listFlags } from '../../cli/output/list-table.ts'
import type { DebugAcceptedDamage, DebugDamage } from '../../client/documents/debug-documents.ts'
import { counted } from '../../client/text/format-number.ts'

/** The ids are part of the URL of a request, whose length is limited. */
const ACCEPTED_AT_A_TIME_MAX = 500

export default class ListDamage extends BaseCommand {
  static override summary = 'List stored rows that are lost or unreadable, and accept their loss'
  static override description =
    `A query that needs a missing or damaged file fails until you put the file back or accept its loss. Put the file back under its old name; a running server finds it within ten seconds. A node of a cluster gets the rows from another node automatically, so accept a loss there only when no other node has them.

--accept shows how many rows would be lost, and with --yes it accepts that. The server then moves a damaged file to DATA_DIR/damaged, so that you can still read what is left of it.

EXIT CODES
  0 listed, or accepted   2 not confirmed   4 server unreachable   5 not an admin   6 no damage with this ID
  9 the data directory is in use   11 disk full`
  static override seeAlso = ['debug verify', 'restore', 'debug status']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --accept 3,4 --yes',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --accept all',
  ]
  static override flags = {
    ...targetFlags,
    accept: Flags.string({ helpValue: 'ID,…|all', summary: 'Accept these data losses.' }),
    ...yesFlag,
    ...listFlags,
  }

  async run() {
    const { flags } = await this.parse(ListDamage)
    return await withDebugSource(flags, async (source) => {
      const { damages } = await source.ask('damage')
      if (flags.accept !== undefined) return await this.#accept(source, choose(damages, flags.accept), flags.yes)
      this.log(damages.length === 0 ? 'no damage is known' : renderDamages(damages, flags))
      if (damages.length > 0) await this.#tellWaysOut(source, damages)
      return { schema: 'hyperbyte.debug.damage/1', damages, accepted: [] }
    })
  }

  async #tellWaysOut(source: DebugSource, damages: readonly DebugDamage[]): Promise<void> {
    const { data_dir: dataDir, last_backup: backup } = await source.ask('server')
    const places = { repository: backup?.repository ?? null, filesIn: join(dataDir, 'data') }
    for (const line of copyCommands(damages, places)) this.note(line)
    this.note('after you have put a file back, run this command again to check it')
    this.note('to continue without the rows: hyperbyte debug damage --accept ID,…')
  }

  async #accept(source: DebugSource, chosen: readonly DebugDamage[], isAgreed: boolean) {
    const accepted: DebugAcceptedDamage[] = []
    if (chosen.length > 0) await confirmDestruction(`give up ${describeLoss(chosen)}`, isAgreed)
    for (let from = 0; from < chosen.length; from += ACCEPTED_AT_A_TIME_MAX) {
      const ids = chosen.slice(from, from + ACCEPTED_AT_A_TIME_MAX).map(({ id }) => id)
      accepted.push(...(await source.ask('accept', { id: ids.join(',') })).accepted)
    }
    this.log(accepted.length === 0 ? 'there is nothing to accept' : `gave up ${describeLoss(accepted)}`)
    for (const { set_aside: place } of accepted) if (place !== null) this.log(`what is left of it: ${place}`)
    return { schema: 'hyperbyte.debug.damage/1', damages: (await source.ask('damage')).damages, accepted }
  }
}

function choose(damages: readonly DebugDamage[], text: string): readonly DebugDamage[] {
  if (text === 'all') return damages
  return text.split(',').map((id) => {
    const damage = damages.find((each) => String(each.id) === id.trim())
    if (damage !== undefined) return damage
    throw new OperationError(`there is no damage ${id}`, { exit: 'missing', hint: 'hyperbyte debug damage lists them' })
  })
}

function describeLoss(damages: readonly DebugDamage[]): string {
  const rows = damages.reduce((sum, damage) => sum + (damage.rows ?? 0), 0)
  const more = damages.some((damage) => damage.rows === null) ? ' or more' : ''
  const [first] = damages
  const what =
    damages.length === 1
      ? (first.path ?? (first.kind === 'unknown-files' ? 'files in the directory "damaged"' : 'records of the WAL'))
      : `${damages.length} data losses`
  return `${counted(rows, 'row')}${more} of ${what}`
}

function renderDamages(damages: readonly DebugDamage[], options: ListOptions): string {
  const rows = damages.map((damage) => [
    String(damage.id),
    damage.found.slice(0, 16),
    damage.database === null ? '–' : `${damage.database}.${damage.retention_policy}.${damage.measurement}`,
    damage.rows === null ? '?' : String(damage.rows),
    damage.text,
  ])
  return textColumns(['#ID', 'FOUND', 'TABLE', '#ROWS', '~WHAT'], rows, options)
}
