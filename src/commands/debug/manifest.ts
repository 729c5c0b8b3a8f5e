/** Lists the Parquet files that the database consists of. */

import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { tableFlags, tableParams } from '../../cli/debug/table-flags.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { type ListOptions, listFlags } from '../../cli/output/list-table.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import type { DebugFile } from '../../client/documents/debug-documents.ts'
import { counted } from '../../client/text/format-number.ts'

export default class DebugManifest extends BaseCommand {
  static override summary = 'List the live files with rows, sizes, times and hashes'
  static override description = `EXIT CODES
  0 done   4 server unreachable   5 not an admin   6 no such database or data directory   9 the data directory is in use`
  static override seeAlso = ['debug parquet', 'debug compact']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --database telegraf --measurement cpu',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --json',
  ]
  static override flags = { ...targetFlags, ...tableFlags, ...listFlags }

  async run() {
    const { flags } = await this.parse(DebugManifest)
    const { files } = await withDebugSource(flags, (source) => source.ask('manifest', tableParams(flags)))
    this.log(files.length === 0 ? 'no files' : renderFiles(files, flags))
    return { schema: 'hyperbyte.debug.manifest/1', files }
  }
}

function renderFiles(files: readonly DebugFile[], options: ListOptions): string {
  const rows = files.map((file) => [
    String(file.id),
    `${file.database}.${file.retention_policy}.${file.measurement}`,
    file.bucket.slice(0, 16),
    String(file.level),
    String(file.rows),
    formatBytes(file.bytes),
    file.min_time,
    file.max_time,
    [
      ...(file.measurements ? [`${file.measurements.length} measurements`] : []),
      ...(file.cold ? ['cold'] : []),
      ...(file.late ? ['late'] : []),
      ...(file.hidden > 0 ? [`${file.hidden} deletes`] : []),
    ].join(', '),
    file.sha256.slice(0, 12),
  ])
  const heading = ['#ID', 'TABLE', 'BUCKET', '#LEVEL', '#ROWS', '#SIZE', 'FROM', 'TO', 'NOTES', 'SHA-256']
  const total = files.reduce((sum, { bytes }) => sum + bytes, 0)
  return `${textColumns(heading, rows, options)}\n${counted(files.length, 'file')}, ${formatBytes(total)}`
}
