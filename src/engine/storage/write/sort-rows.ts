/**
 * Sorts rows into the order of a file: by series id, then by time. The rows come in parts, oldest first: chunks of a memtable, or row groups
 * of files. Each point occurs once in the result, and has the newest value of each field.
 *
 * The sort finds a place for each row. Then it copies the values to their places in the order of their age, so that newer ones replace older.
 */

import { type Column, isValid, setValid, validityWordCount } from '../../domain/columns/column.js'
import { emptyValues } from '../../domain/columns/empty-column.js'
import { halvesOf } from '../../domain/columns/halves-of.js'
import { takeTimes, takeValues } from '../../domain/columns/take-values.js'
import { mapColumnsInSteps, type Steps } from '../../domain/work/steps.js'
import type { MemtableField } from '../../memtable/memtable-table.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import type { SortedRows } from '../../parquet/encode/encode-parquet.js'
import { nameColumns } from '../../parquet/name-columns.js'
import { tagKeysOf, tagValueColumns } from '../../parquet/tag-columns.js'

export interface RowPart {
  /** The rows of the columns that count, oldest first. */
  readonly rows: Uint32Array
  /** Ordinals. */
  readonly series: Uint32Array
  readonly timestamps: BigInt64Array
  /** By field; undefined = no row of this part has it. */
  readonly columns: readonly (Column | undefined)[]
}

/** The points of the result. */
interface Points {
  /** By row of all parts: its point. */
  readonly places: Uint32Array
  readonly times: BigInt64Array
  /** By point: the rank of its series. */
  readonly ranks: Uint32Array
}

const ROWS_IN_ONE_STEP = 8192

/** Returns null when there is no row. The result lacks fields without a value. Only the first step reads `seriesTable`. */
export function* sortRows(
  parts: readonly RowPart[],
  fields: readonly MemtableField[],
  seriesTable: SeriesTable,
): Steps<SortedRows | null> {
  const { series, times } = joinKeys(parts)
  if (times.length === 0) return null
  const { ordinals, ids, ranks } = rankSeries(series, seriesTable)
  const tagKeys = tagKeysOf(ordinals, seriesTable)
  const tagsBySeries = tagValueColumns(ordinals, tagKeys, seriesTable)
  if (times.length > ROWS_IN_ONE_STEP) yield null
  const points = findPoints(yield* orderRows(ranks, ordinals.length, times), ranks, times)
  const count = points.times.length
  const tags = yield* mapColumnsInSteps(tagsBySeries, count, (column) => takeValues(column, points.ranks))
  const values = yield* mapColumnsInSteps(fields, count, ({ type }, field) => placeField(parts, field, type, points))
  const kept = fields.filter((_, field) => values[field] !== null)
  return {
    columns: nameColumns(tagKeys, kept),
    times: points.times,
    seriesIds: takeValues({ type: 'unsigned', values: ids, validity: null }, points.ranks).values as BigUint64Array,
    values: [...tags, ...values.filter((column) => column !== null)],
  }
}

function joinKeys(parts: readonly RowPart[]): { series: Uint32Array; times: BigInt64Array } {
  const rowCount = parts.reduce((sum, { rows }) => sum + rows.length, 0)
  const series = new Uint32Array(rowCount)
  const times = new BigInt64Array(rowCount)
  let at = 0
  for (const part of parts) {
    times.set(takeTimes(part.timestamps, part.rows), at)
    for (let i = 0; i < part.rows.length; i++) series[at++] = part.series[part.rows[i]]
  }
  return { series, times }
}

/** Numbers the series in the order of their ids. `ranks` has the number of each row's series. */
function rankSeries(
  series: Uint32Array,
  seriesTable: SeriesTable,
): { ordinals: number[]; ids: BigUint64Array; ranks: Uint32Array } {
  const found = new Map<number, number>()
  const ranks = new Uint32Array(series.length)
  for (let row = 0; row < series.length; row++) {
    let number = found.get(series[row])
    if (number === undefined) found.set(series[row], (number = found.size))
    ranks[row] = number
  }
  const sorted = Array.from(found, ([ordinal, number]) => ({ ordinal, number, id: seriesTable.idOf(ordinal) }))
  sorted.sort((a, b) => (a.id < b.id ? -1 : 1))
  const rankOf = new Uint32Array(sorted.length)
  for (let rank = 0; rank < sorted.length; rank++) rankOf[sorted[rank].number] = rank
  for (let row = 0; row < ranks.length; row++) ranks[row] = rankOf[ranks[row]]
  return { ordinals: sorted.map(({ ordinal }) => ordinal), ids: BigUint64Array.from(sorted, ({ id }) => id), ranks }
}

/** A counting sort by series. Only a series whose rows came out of order is then sorted by time. */
function* orderRows(ranks: Uint32Array, seriesCount: number, times: BigInt64Array): Steps<Uint32Array> {
  const { order, ends } = orderBySeries(ranks, seriesCount)
  const halves = halvesOf(times)
  const byTime = (a: number, b: number): number =>
    halves[2 * a + 1] - halves[2 * b + 1] || (halves[2 * a] >>> 0) - (halves[2 * b] >>> 0)
  let sortedCount = 0
  for (let rank = 0, from = 0; rank < seriesCount; from = ends[rank++]) {
    let at = from + 1
    while (at < ends[rank] && byTime(order[at - 1], order[at]) <= 0) at++
    if (at >= ends[rank]) continue
    order.subarray(from, ends[rank]).sort(byTime)
    sortedCount += ends[rank] - from
    if (sortedCount < ROWS_IN_ONE_STEP) continue
    sortedCount = 0
    yield null
  }
  return order
}

function orderBySeries(ranks: Uint32Array, seriesCount: number): { order: Uint32Array; ends: Uint32Array } {
  const next = new Uint32Array(seriesCount + 1)
  for (let row = 0; row < ranks.length; row++) next[ranks[row] + 1]++
  for (let rank = 1; rank < seriesCount; rank++) next[rank] += next[rank - 1]
  const order = new Uint32Array(ranks.length)
  for (let row = 0; row < ranks.length; row++) order[next[ranks[row]]++] = row
  return { order, ends: next }
}

function findPoints(order: Uint32Array, rowRanks: Uint32Array, rowTimes: BigInt64Array): Points {
  const places = new Uint32Array(order.length)
  const ranks = new Uint32Array(order.length)
  const times = new BigInt64Array(order.length)
  const source = halvesOf(rowTimes)
  const target = halvesOf(times)
  let last = -1
  for (let i = 0; i < order.length; i++) {
    const row = order[i]
    const low = source[2 * row]
    const high = source[2 * row + 1]
    if (last < 0 || ranks[last] !== rowRanks[row] || target[2 * last] !== low || target[2 * last + 1] !== high) {
      ranks[++last] = rowRanks[row]
      target[2 * last] = low
      target[2 * last + 1] = high
    }
    places[row] = last
  }
  return { places, times: times.subarray(0, last + 1), ranks: ranks.subarray(0, last + 1) }
}

/** Returns null when no point has the field. */
function placeField(parts: readonly RowPart[], field: number, type: Column['type'], points: Points): Column | null {
  if (parts.every(({ columns }) => columns[field] === undefined)) return null
  const count = points.times.length
  const values = emptyValues(type, count)
  const validity = new Uint32Array(validityWordCount(count))
  let at = 0
  for (const { rows, columns } of parts) {
    const column = columns[field]
    const places = points.places.subarray(at, (at += rows.length))
    if (column === undefined) continue
    if (column.type === 'string') placeTexts(column.values, column.validity, rows, places, values as string[], validity)
    else if (column.type === 'boolean') {
      placeBytes(column.values, column.validity, rows, places, values as Uint8Array, validity)
    } else placeHalves(halvesOf(column.values), column.validity, rows, places, halvesOf(values as never), validity)
  }
  const validCount = countBits(validity)
  return validCount === 0 ? null : ({ type, values, validity: validCount === count ? null : validity } as Column)
}

type Place<T> = (
  source: T,
  sourceValidity: Uint32Array | null,
  rows: Uint32Array,
  places: Uint32Array,
  target: T,
  validity: Uint32Array,
) => void

// One loop for each kind of array, so that V8 compiles each for that kind alone.

const placeHalves: Place<Int32Array> = (source, sourceValidity, rows, places, target, validity) => {
  for (let i = 0; i < rows.length; i++) {
    if (!isValid(sourceValidity, rows[i])) continue
    target[2 * places[i]] = source[2 * rows[i]]
    target[2 * places[i] + 1] = source[2 * rows[i] + 1]
    setValid(validity, places[i])
  }
}

const placeTexts: Place<string[]> = (source, sourceValidity, rows, places, target, validity) => {
  for (let i = 0; i < rows.length; i++) {
    if (!isValid(sourceValidity, rows[i])) continue
    target[places[i]] = source[rows[i]]
    setValid(validity, places[i])
  }
}

const placeBytes: Place<Uint8Array> = (source, sourceValidity, rows, places, target, validity) => {
  for (let i = 0; i < rows.length; i++) {
    if (!isValid(sourceValidity, rows[i])) continue
    target[places[i]] = source[rows[i]]
    setValid(validity, places[i])
  }
}

function countBits(words: Uint32Array): number {
  let count = 0
  for (let i = 0; i < words.length; i++) {
    if (words[i] === 0xffff_ffff) count += 32
    else for (let word = words[i] | 0; word !== 0; word &= word - 1) count++
  }
  return count
}
