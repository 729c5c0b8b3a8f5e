/**
 * Weighs the texts of a scan by the footers of files. Other estimates count each value as 8 bytes. But a block of long texts has up to
 * 32 MiB, and a read that cannot hold its blocks decodes them anew for each series.
 */

import type { ScanField } from '../../query/scan.js'
import { blockRowsOf, type FileReader } from '../blocks/file-reader.js'
import type { SourceSet } from '../source-set.js'

/** DuckDB has a block packed and unpacked, and needs room for the rest of the statement. With 2.6, some queries were refused. */
const SQL_COPIES = 4

export interface TextWeight {
  /** In an average row of the files. */
  readonly rowBytes: number
  /** The memory that each thread of DuckDB needs to read them. */
  readonly threadBytes: number
}

export async function weighTexts(
  reader: FileReader,
  { sources }: SourceSet,
  fields: readonly ScanField[],
): Promise<TextWeight> {
  const names = new Set(fields.filter(({ type }) => type === 'string').map(({ name }) => name))
  let byteCount = 0
  let rowCount = 0
  let blockBytesMax = 0
  for (const source of names.size === 0 ? [] : sources) {
    if (source.kind !== 'file') continue
    rowCount += source.file.rowCount
    const texts = source.file.columns.filter(
      ({ kind, type, name }) => kind === 'field' && type === 'string' && names.has(name),
    )
    if (texts.length === 0) continue
    const layout = await reader.layout(source.file)
    const ofFile = texts.reduce((sum, { column }) => sum + (layout.columns.get(column)?.unpackedByteCount ?? 0), 0)
    byteCount += ofFile
    blockBytesMax = Math.max(blockBytesMax, (ofFile * blockRowsOf(layout)) / source.file.rowCount)
  }
  return { rowBytes: byteCount / Math.max(1, rowCount), threadBytes: SQL_COPIES * blockBytesMax }
}
