/**
 * The rows of one measurement in one memtable, as columns in order of arrival. The rows of each series are linked from
 * the newest time to the oldest (`previous`), so that a query can read only its own series.
 *
 * Rows are in chunks that never move. A chunk has room for 256 to 65,536 rows: a measurement with few rows takes little
 * memory, and one with many rows allocates rarely. A reader that remembers `rowCount` always sees the same rows before
 * it.
 *
 * `duplicates`: the time span in which a series may have two rows with the same time. `late`: the span of rows that may
 * repeat a point of earlier memtables. Both are exact while rows arrive nearly in order of time, and otherwise too wide.
 */

import { type Column, type ColumnValues, validityWordCount } from '../domain/columns/column.js'
import { orBits, setBits } from '../domain/columns/validity-bits.js'
import type { FieldType } from '../domain/field-type.js'
import type { FieldColumn, MeasurementBatch } from '../domain/points/point-batch.js'
import { ALL_TIME, type TimeSpan } from '../domain/time-range.js'
import { subsumes, type Tombstone } from '../domain/tombstone.js'
import type { NewestTimes } from './newest-times.js'
import { PAGE_ENTRY_MASK, PagedInt32 } from './paged-int32.js'

const CHUNK_ROWS_MIN = 256
const CHUNK_ROWS_MAX = 65536
/**
 * Links that `#insertByTime` follows to find the place of a row in its series. Rows in order of time need none, rows from
 * several connections a few. Beyond this number the table stops keeping the order, and readers sort.
 */
const ORDERING_STEPS_MAX = 128

const ANY_TIME: TimeSpan = { minNs: ALL_TIME.startNs, maxNs: ALL_TIME.endNs - 1n }

export interface MemtableField {
  readonly name: string
  readonly type: FieldType
}

/** A tombstone hides only rows that are older than the delete: those with an index below `rowCount`. */
export interface HiddenRows {
  readonly tombstone: Tombstone
  readonly rowCount: number
}

export interface MemtableChunk {
  /** Index of the chunk's first row in the table. */
  readonly firstRow: number
  readonly capacity: number
  rowCount: number
  readonly series: Uint32Array
  readonly timestamps: BigInt64Array
  /** The timestamps as 32-bit halves, low first. Comparing them is much faster than comparing BigInts. */
  readonly timeHalves: Int32Array
  /** Index of the next older row of the same series, or -1. Of two rows with the same time the later arrival comes first. */
  readonly previous: Int32Array
  /** By field index of the table; undefined = no row of this chunk has the field. Strings grow by push. */
  readonly columns: (Column | undefined)[]
}

export class MemtableTable {
  readonly fields: MemtableField[] = []
  readonly chunks: MemtableChunk[] = []
  rowCount = 0
  byteCount = 0
  /** True while the links of every series go from newer to older. */
  isOrdered = true
  /** Time span of all rows; null while there are none. */
  span: TimeSpan | null = null
  duplicates: TimeSpan | null = null
  late: TimeSpan | null = null
  /** In order of the deletes. The array is replaced, never changed in place, because running queries use it. */
  hidden: readonly HiddenRows[] = []

  readonly #fieldIndexes = new Map<FieldType, Map<string, number>>()
  readonly #newestRow = new PagedInt32(-1)
  readonly #newest: NewestTimes
  readonly #generation: number

  constructor(newest: NewestTimes, generation: number) {
    this.#newest = newest
    this.#generation = generation
  }

  /** Row index of the newest row of a series, or -1. */
  newestRowOf(series: number): number {
    return this.#newestRow.get(series)
  }

  /** The series with rows in this table, ascending. */
  series(): number[] {
    return this.#newestRow.indexesSet()
  }

  /** Applies the tombstone to the rows that are here now. */
  hide(tombstone: Tombstone): void {
    const others = this.hidden.filter((earlier) => !subsumes(tombstone, earlier.tombstone))
    this.hidden = [...others, { tombstone, rowCount: this.rowCount }]
  }

  chunkOf(row: number): MemtableChunk {
    const chunks = this.chunks
    let i = chunks.length - 1
    while (chunks[i].firstRow > row) i--
    return chunks[i]
  }

  append(batch: MeasurementBatch): void {
    const fieldAt = batch.fields.map((field) => this.#indexOf(field))
    for (let from = 0; from < batch.rowCount; ) {
      const chunk = this.#openChunk(batch.rowCount - from)
      const count = Math.min(batch.rowCount - from, chunk.capacity - chunk.rowCount)
      this.#copyRows(chunk, batch, from, count, fieldAt)
      this.#linkRows(chunk, chunk.rowCount, count)
      this.#widenSpan(chunk, chunk.rowCount, count)
      chunk.rowCount += count
      this.rowCount += count
      from += count
    }
  }

  #openChunk(wanted: number): MemtableChunk {
    const last = this.chunks.at(-1)
    if (last !== undefined && last.rowCount < last.capacity) return last
    const capacity = chunkCapacity(Math.max(this.rowCount, wanted))
    const timestamps = new BigInt64Array(capacity)
    const chunk: MemtableChunk = {
      firstRow: this.rowCount,
      capacity,
      rowCount: 0,
      series: new Uint32Array(capacity),
      timestamps,
      timeHalves: new Int32Array(timestamps.buffer),
      previous: new Int32Array(capacity),
      columns: [],
    }
    this.byteCount += capacity * 16
    this.chunks.push(chunk)
    return chunk
  }

  #copyRows(chunk: MemtableChunk, batch: MeasurementBatch, from: number, count: number, fieldAt: number[]): void {
    const at = chunk.rowCount
    chunk.series.set(batch.series.subarray(from, from + count), at)
    chunk.timestamps.set(batch.timestamps.subarray(from, from + count), at)
    for (let i = 0; i < fieldAt.length; i++) {
      let column = chunk.columns[fieldAt[i]]
      if (column === undefined) {
        column = this.#makeColumn(batch.fields[i].type, chunk.capacity, at)
        chunk.columns[fieldAt[i]] = column
      }
      chunk.columns[fieldAt[i]] = this.#copyValues(column, chunk.capacity, at, batch.fields[i], from, count)
    }
    if (fieldAt.length === this.fields.length) return
    // Fields that the batch does not have get null in these rows.
    const isGiven = new Uint8Array(this.fields.length)
    for (const index of fieldAt) isGiven[index] = 1
    for (let i = 0; i < chunk.columns.length; i++) {
      const column = chunk.columns[i]
      if (column === undefined || isGiven[i] === 1) continue
      chunk.columns[i] = this.#appendNulls(column, chunk.capacity, at, count)
    }
  }

  #makeColumn(type: FieldType, capacity: number, nullCount: number): Column {
    const validity = nullCount === 0 ? null : new Uint32Array(validityWordCount(capacity))
    const column = { type, values: makeValues(type, capacity), validity } as Column
    if (column.type === 'string') for (let i = 0; i < nullCount; i++) column.values.push('')
    this.byteCount += bytesPerValue(type) * capacity + (validity?.byteLength ?? 0)
    return column
  }

  #copyValues(column: Column, capacity: number, at: number, field: FieldColumn, from: number, count: number): Column {
    if (column.type === 'string') {
      const source = field.values as string[]
      const target = column.values
      let length = 0
      for (let i = from; i < from + count; i++) {
        target.push(source[i])
        length += source[i].length
      }
      this.byteCount += 2 * length
    } else {
      const target = column.values as Float64Array
      target.set((field.values as Float64Array).subarray(from, from + count), at)
    }
    if (field.validity === null && column.validity === null) return column
    const validity = column.validity ?? this.#fullValidity(capacity, at)
    if (field.validity === null) setBits(validity, at, count)
    else orBits(field.validity, from, validity, at, count)
    return column.validity === null ? ({ ...column, validity } as Column) : column
  }

  #appendNulls(column: Column, capacity: number, at: number, count: number): Column {
    if (column.type === 'string') for (let i = 0; i < count; i++) column.values.push('')
    return column.validity === null ? ({ ...column, validity: this.#fullValidity(capacity, at) } as Column) : column
  }

  #fullValidity(capacity: number, count: number): Uint32Array {
    const validity = new Uint32Array(validityWordCount(capacity))
    setBits(validity, 0, count)
    this.byteCount += validity.byteLength
    return validity
  }

  /** Links rows `[at, at + count)` of the chunk into their series, and finds late rows. */
  #linkRows(chunk: MemtableChunk, at: number, count: number): void {
    const { series, previous, timestamps, timeHalves, firstRow } = chunk
    const bytesBefore = this.#newestRow.byteCount
    for (let i = at; i < at + count; i++) {
      const ordinal = series[i]
      const page = this.#newestRow.page(ordinal)
      const newest = page[ordinal & PAGE_ENTRY_MASK]
      const low = timeHalves[2 * i]
      const high = timeHalves[2 * i + 1]
      if (newest < 0 || this.#compareTime(newest, low, high) < 0 || !this.isOrdered) {
        previous[i] = newest
        page[ordinal & PAGE_ENTRY_MASK] = firstRow + i
      } else {
        this.#insertByTime(page, ordinal & PAGE_ENTRY_MASK, chunk, i)
      }
      if (this.#newest.observe(ordinal, low, high, this.#generation)) this.late = widen(this.late, timestamps[i])
    }
    this.byteCount += this.#newestRow.byteCount - bytesBefore
  }

  #widenSpan(chunk: MemtableChunk, at: number, count: number): void {
    const { timeHalves, timestamps } = chunk
    let min = at
    let max = at
    for (let i = at + 1; i < at + count; i++) {
      if (compareHalves(timeHalves, i, min) < 0) min = i
      else if (compareHalves(timeHalves, i, max) > 0) max = i
    }
    this.span = widen(widen(this.span, timestamps[min]), timestamps[max])
  }

  /** Links row `i` of the chunk after all newer rows of its series. Its time must not be after that of the newest row. */
  #insertByTime(page: Int32Array, pageAt: number, chunk: MemtableChunk, i: number): void {
    const low = chunk.timeHalves[2 * i]
    const high = chunk.timeHalves[2 * i + 1]
    let newer = -1
    let row = page[pageAt]
    let order = 1
    for (let step = 0; row >= 0 && (order = this.#compareTime(row, low, high)) > 0; step++) {
      if (step === ORDERING_STEPS_MAX) {
        this.isOrdered = false
        this.duplicates = ANY_TIME
        newer = -1
        row = page[pageAt]
        break
      }
      newer = row
      const holder = this.chunkOf(row)
      row = holder.previous[row - holder.firstRow]
    }
    if (row >= 0 && order === 0) this.duplicates = widen(this.duplicates, chunk.timestamps[i])
    chunk.previous[i] = row
    if (newer < 0) {
      page[pageAt] = chunk.firstRow + i
    } else {
      const holder = this.chunkOf(newer)
      holder.previous[newer - holder.firstRow] = chunk.firstRow + i
    }
  }

  /** Compares the row's time with a time in halves. The result is below 0 when the row is older, above 0 when it is newer. */
  #compareTime(row: number, low: number, high: number): number {
    const chunk = this.chunkOf(row)
    const at = 2 * (row - chunk.firstRow)
    const rowHigh = chunk.timeHalves[at + 1]
    return rowHigh !== high ? rowHigh - high : (chunk.timeHalves[at] >>> 0) - (low >>> 0)
  }

  #indexOf({ name, type }: FieldColumn): number {
    let byName = this.#fieldIndexes.get(type)
    if (byName === undefined) this.#fieldIndexes.set(type, (byName = new Map()))
    let index = byName.get(name)
    if (index === undefined) {
      index = this.fields.length
      this.fields.push({ name, type })
      byName.set(name, index)
    }
    return index
  }
}

function compareHalves(halves: Int32Array, a: number, b: number): number {
  const high = halves[2 * a + 1] - halves[2 * b + 1]
  return high !== 0 ? high : (halves[2 * a] >>> 0) - (halves[2 * b] >>> 0)
}

function widen(span: TimeSpan | null, timeNs: bigint): TimeSpan {
  if (span === null) return { minNs: timeNs, maxNs: timeNs }
  if (timeNs < span.minNs) return { minNs: timeNs, maxNs: span.maxNs }
  return timeNs > span.maxNs ? { minNs: span.minNs, maxNs: timeNs } : span
}

function chunkCapacity(rowCount: number): number {
  let capacity = CHUNK_ROWS_MIN
  while (capacity < rowCount && capacity < CHUNK_ROWS_MAX) capacity *= 2
  return capacity
}

function makeValues(type: FieldType, capacity: number): ColumnValues[FieldType] {
  switch (type) {
    case 'float':
      return new Float64Array(capacity)
    case 'integer':
      return new BigInt64Array(capacity)
    case 'unsigned':
      return new BigUint64Array(capacity)
    case 'boolean':
      return new Uint8Array(capacity)
    case 'string':
      return []
  }
}

function bytesPerValue(type: FieldType): number {
  // 24 bytes for a string's header and its slot in the array. `#copyValues` counts the characters.
  return type === 'boolean' ? 1 : type === 'string' ? 24 : 8
}
