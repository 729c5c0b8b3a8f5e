/** Reads the visible rows of small files for a merge, with the block reader. */

import { hiddenRanges } from '../../domain/tombstone.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import type { FileColumn } from '../../registry/file-entry.js'
import { timeReader, timesOf } from '../blocks/block-times.js'
import { expandColumn } from '../blocks/compact-column.js'
import type { Block, FileReader } from '../blocks/file-reader.js'
import { cutHidden } from '../blocks/visible-runs.js'
import type { FileSource } from '../source-set.js'
import type { RowPart } from './sort-rows.js'

/** A row group of a file, with a column for each field of the merge. */
export interface SourceBlock {
  readonly source: FileSource
  readonly block: Block
}

export async function readBlocks(
  reader: FileReader,
  sources: readonly FileSource[],
  fields: readonly FileColumn[],
): Promise<SourceBlock[]> {
  const blocks: SourceBlock[] = []
  for (const source of sources) {
    const { file } = source
    const stored = new Map(file.columns.filter(({ kind }) => kind === 'field').map((each) => [keyOf(each), each]))
    const columns = fields.map((field) => stored.get(keyOf(field)) ?? null)
    const layout = await reader.layout(file)
    for (let block = 0; block < layout.groupStarts.length - 1; block++) {
      blocks.push({ block: await reader.blockOnce({ file, layout, block }, columns), source })
    }
  }
  return blocks
}

/**
 * Returns null if `seriesTable` lacks a series with visible rows: the registry has lost it, or it was dropped and freed during the merge.
 * The ordinals are valid until the next `await`.
 */
export function partsOfBlocks(blocks: readonly SourceBlock[], seriesTable: SeriesTable): RowPart[] | null {
  const parts = blocks.map(({ block, source }) => partOf(block, source, seriesTable))
  return parts.includes(null) ? null : (parts as RowPart[])
}

function keyOf({ type, name }: FileColumn): string {
  return `${type} ${name}`
}

function partOf(block: Block, { hidden }: FileSource, seriesTable: SeriesTable): RowPart | null {
  const { ids, starts } = block.series
  const rowCount = starts[ids.length]
  const series = new Uint32Array(rowCount)
  const rows = new Uint32Array(rowCount)
  const timeOf = timeReader(block.times)
  let count = 0
  for (let i = 0; i < ids.length; i++) {
    const ordinal = seriesTable.findId(ids[i])
    for (const { from, to } of cutHidden(
      { from: starts[i], to: starts[i + 1] },
      timeOf,
      hiddenRanges(hidden, ids[i]),
    )) {
      if (ordinal < 0) return null
      series.fill(ordinal, from, to)
      for (let row = from; row < to; row++) rows[count++] = row
    }
  }
  return {
    rows: rows.subarray(0, count),
    series,
    timestamps: timesOf(block.times, 0, rowCount),
    columns: block.columns.map((column) => (column === null ? undefined : expandColumn(column, 0, rowCount))),
  }
}
