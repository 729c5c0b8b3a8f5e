/** Finds fields whose type has changed. */

import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { isWantedTable, tableFlags } from '../../cli/debug/table-flags.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { findTypeConflicts } from '../../cli/debug/type-conflicts.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { listFlags } from '../../cli/output/list-table.ts'

export default class DebugTypes extends BaseCommand {
  static override summary = 'Find fields that have more than one type'
  static override description =
    `A field has one type within a shard group, but may have another in the next. A query over both then sees only one of the types. The command prints the REPAIR that gives each such field one type.

EXIT CODES
  0 every field has one type   4 server unreachable   5 not an admin   6 no such database   8 some have more
  9 the data directory is in use`
  static override seeAlso = ['debug cardinality', 'backfill plan']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --database telegraf --json',
  ]
  static override flags = { ...targetFlags, ...tableFlags, ...listFlags }

  async run() {
    const { flags } = await this.parse(DebugTypes)
    const { types } = await withDebugSource(flags, (source) => source.ask('types'))
    // The copies of repairs keep the old types on purpose.
    const isCopy = ({ database }: { database: string }): boolean =>
      database === '_repairs' && flags.database !== database
    const conflicts = findTypeConflicts(types.filter((each) => isWantedTable(flags, each) && !isCopy(each)))
    const rows = conflicts.flatMap(({ database, retention_policy, measurement, field, types: spans }) =>
      spans.map(({ type, first, last }) => [
        `${database}.${retention_policy}.${measurement}`,
        field,
        type,
        first,
        last,
      ]),
    )
    this.log(
      rows.length === 0
        ? '✓ every field has one type'
        : textColumns(['TABLE', 'FIELD', 'TYPE', 'FROM', 'TO'], rows, flags),
    )
    if (conflicts.length > 0) {
      const statements = conflicts.map(({ repair }) => `\n  ${repair}`).join('')
      this.note(`\nto give each field one type, which its writers must then send:${statements}`)
      process.exitCode = exitCode('mismatch')
    }
    return { schema: 'hyperbyte.debug.types/1', conflicts }
  }
}
