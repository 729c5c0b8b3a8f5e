/** Reads the visible rows of small files into a memtable table, for a merge. */

import { packColumns } from '../../domain/points/pack-columns.js'
import type { FieldColumn } from '../../domain/points/point-columns.js'
import { hiddenRanges } from '../../domain/tombstone.js'
import { MemtableTable } from '../../memtable/memtable-table.js'
import { NewestTimes } from '../../memtable/newest-times.js'
import type { SeriesId } from '../../metadata/series/series-id.js'
import { decodeSeriesKey } from '../../metadata/series/series-key.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { timeReader, timesOf } from '../blocks/block-times.js'
import { expandColumn } from '../blocks/compact-column.js'
import type { Block, FileReader } from '../blocks/file-reader.js'
import { cutHidden } from '../blocks/visible-runs.js'
import type { FileSource } from '../source-set.js'
import type { TableRows } from './write-rows.js'

/** Returns null if `known` lacks a series with visible rows: the registry has lost it, or it was dropped and freed during the merge. */
export async function readFileRows(
  reader: FileReader,
  sources: readonly FileSource[],
  known: SeriesTable,
  pause: () => Promise<void>,
): Promise<Pick<TableRows, 'rows' | 'seriesTable'> | null> {
  const rows = new MemtableTable(new NewestTimes(0n), 0)
  const seriesTable = new MergedSeries(known)
  for (const source of sources) {
    const { file } = source
    const columns = file.columns.filter(({ kind }) => kind === 'field')
    const layout = await reader.layout(file)
    for (let index = 0; index < layout.groupStarts.length - 1; index++) {
      const block = await reader.blockOnce({ file, layout, block: index }, columns)
      const visible = findVisible(block, source, seriesTable)
      if (visible === null) return null
      const { series } = visible
      const rowCount = series.length
      const fields = columns.map(
        ({ name }, i) => ({ name, ...expandColumn(block.columns[i]!, 0, rowCount) }) as FieldColumn,
      )
      const timestamps = timesOf(block.times, 0, rowCount)
      const part = packColumns(
        { measurement: file.table.measurement, rowCount, series, timestamps, fields },
        visible.rows,
      )
      if (part !== null) rows.append(part)
      await pause()
    }
  }
  return { rows, seriesTable }
}

function findVisible(
  block: Block,
  { hidden }: FileSource,
  table: MergedSeries,
): { rows: number[]; series: Uint32Array } | null {
  const { ids, starts } = block.series
  const series = new Uint32Array(starts[ids.length])
  const rows: number[] = []
  const timeOf = timeReader(block.times)
  for (let i = 0; i < ids.length; i++) {
    const run = { from: starts[i], to: starts[i + 1] }
    for (const { from, to } of cutHidden(run, timeOf, hiddenRanges(hidden, ids[i]))) {
      const number = table.add(ids[i])
      if (number < 0) return null
      series.fill(number, from, to)
      for (let row = from; row < to; row++) rows.push(row)
    }
  }
  return { rows, series }
}

/** A merge has no hold on the database's ordinals. So it numbers its series itself, and keeps their keys. */
class MergedSeries {
  readonly #known: SeriesTable
  readonly #numbers = new Map<bigint, number>()
  readonly #series: { readonly id: SeriesId; readonly key: Uint8Array }[] = []

  constructor(known: SeriesTable) {
    this.#known = known
  }

  /** Returns the number, or -1 when the database does not know the series. */
  add(id: bigint): number {
    if (!this.#numbers.has(id)) {
      const ordinal = this.#known.findId(id)
      if (ordinal < 0) return -1
      this.#numbers.set(id, this.#series.push({ id: id as SeriesId, key: this.#known.keyOf(ordinal) }) - 1)
    }
    return this.findId(id)
  }

  findId(id: bigint): number {
    return this.#numbers.get(id) ?? -1
  }

  idOf(number: number): SeriesId {
    return this.#series[number].id
  }

  tagsOf(number: number): ReturnType<SeriesTable['tagsOf']> {
    return decodeSeriesKey(this.#series[number].key).tags
  }
}
