/** Lists expired shard groups that are kept because the clock jumped, and lets the operator confirm the clock. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { type ListOptions, listFlags } from '../../cli/output/list-table.ts'
import type { DebugShardGroup } from '../../client/documents/debug-documents.ts'

export default class ShowRetention extends BaseCommand {
  static override summary = 'List expired shard groups that are kept because the clock jumped'
  static override description =
    `A server drops a shard group when it expires. If the clock jumps ahead, because it is wrong or the machine was off, the server keeps the shard groups that the jump expired. It drops them after one more retention duration, unless the clock is corrected first. You do not have to do anything.

--accept-clock confirms that the clock is correct, and drops the listed shard groups.

EXIT CODES
  0 listed, or dropped   2 not confirmed   4 server unreachable   5 not an admin   9 the data directory is in use`
  static override seeAlso = ['debug status', 'debug topology']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --accept-clock --yes',
  ]
  static override flags = {
    ...targetFlags,
    'accept-clock': Flags.boolean({ summary: 'Confirm that the clock is correct, and drop the listed shard groups.' }),
    ...yesFlag,
    ...listFlags,
  }

  async run() {
    const { flags } = await this.parse(ShowRetention)
    return await withDebugSource(flags, async (source) => {
      const { held } = await source.ask('retention')
      if (held.length === 0) this.log('no shard group is kept because of the clock')
      else this.log(renderGroups(held, flags))
      if (held.length === 0 || !flags['accept-clock']) {
        return { schema: 'hyperbyte.debug.retention/1', held, dropped: [] }
      }
      const rowCount = held.reduce((sum, { rows }) => sum + rows, 0)
      await confirmDestruction(`drop ${rowCount} rows that have expired by the clock`, flags.yes)
      const { dropped } = await source.ask('accept-clock')
      this.log(`dropped ${dropped.length} shard groups`)
      return { schema: 'hyperbyte.debug.retention/1', held: (await source.ask('retention')).held, dropped }
    })
  }
}

function renderGroups(groups: readonly DebugShardGroup[], options: ListOptions): string {
  const rows = groups.map((group) => [
    `${group.database}.${group.retention_policy}`,
    group.start.slice(0, 16),
    group.end.slice(0, 16),
    String(group.rows),
  ])
  return textColumns(['POLICY', 'FROM', 'TO', '#ROWS'], rows, options)
}
