/** Describes one Parquet file. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { describeParquetFile, type ParquetDescription, readEveryRow } from '../../cli/debug/describe-parquet-file.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import { counted } from '../../client/text/format-number.ts'

export default class DebugParquet extends BaseCommand {
  static override summary = 'Show schema, row groups, statistics and encodings of a Parquet file'
  static override description =
    `Reads any Parquet file. It uses a different library than the server, so it also checks what the server wrote.

EXIT CODES
  0 done   6 no such file   8 not a Parquet file, or with --verify: some values cannot be read`
  static override seeAlso = ['debug manifest', 'debug verify']
  static override examples = [
    '<%= config.bin %> <%= command.id %> /var/lib/hyperbyte/data/telegraf/autogen/cpu/2026-11-20/00_0000002a.parquet',
    '<%= config.bin %> <%= command.id %> export.parquet --verify --json',
  ]
  static override args = { file: Args.string({ required: true, description: 'The file.' }) }
  static override flags = { verify: Flags.boolean({ summary: 'Decode every value and count the rows.' }) }

  async run() {
    const { flags, args } = await this.parse(DebugParquet)
    const description = await describeParquetFile(args.file)
    this.log(renderDescription(description))
    const fault = flags.verify ? await readEveryRow(args.file, description.rows) : null
    if (flags.verify) this.log(fault === null ? '✓ every value can be read' : `✗ ${fault}`)
    if (fault !== null) process.exitCode = exitCode('mismatch')
    return { schema: 'hyperbyte.debug.parquet/1', file: args.file, ...description, fault }
  }
}

function renderDescription({ rows, bytes, created_by, columns, row_groups }: ParquetDescription): string {
  const head = `${counted(rows, 'row')}, ${formatBytes(bytes)}, ${counted(row_groups, 'row group')}, written by ${created_by ?? 'an unknown program'}`
  const table = columns.map((column) => [
    column.name,
    column.type,
    column.encodings.join(' '),
    column.codec,
    formatBytes(column.compressed_bytes),
    formatBytes(column.bytes),
    String(column.nulls ?? '–'),
    column.min ?? '–',
    column.max ?? '–',
    column.bloom_filter ? 'yes' : '',
  ])
  const heading = ['COLUMN', 'TYPE', 'ENCODINGS', 'CODEC', '#STORED', '#PLAIN', '#NULLS', 'MIN', 'MAX', 'BLOOM']
  return `${head}\n${textColumns(heading, table)}`
}
