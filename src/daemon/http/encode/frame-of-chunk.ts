/**
 * Turns rows of SQL into a frame, for the encoders of `/query`. Timestamps and dates become times. A `numeric` becomes an integer
 * when all its values in the chunk fit one, else a float. Intervals become ISO 8601 durations.
 */

import {
  type Column,
  isValid,
  type SeriesFrame,
  type SqlChunk,
  type SqlColumn,
  SqlError,
  type SqlInterval,
  type SqlVector,
} from '../../../engine/index.js'

const NO_ROWS: Column = { type: 'string', values: [], validity: null }
const DAY_NS = 86_400_000_000_000n

/** `chunk` is null for a result without rows. Throws `SqlError` for a time that nanoseconds cannot express. */
export function frameOfChunk(columns: readonly SqlColumn[], chunk: SqlChunk | null, isPartial: boolean): SeriesFrame {
  return {
    name: '',
    tags: null,
    isTable: true,
    columns: columns.map(({ name }, i) => ({
      name,
      column: chunk === null ? NO_ROWS : columnOf(name, chunk.columns[i], chunk.rowCount),
    })),
    rowCount: chunk?.rowCount ?? 0,
    isPartial,
  }
}

/** Throws `SqlError` for NaN and infinity, which JSON cannot express. */
export function checkFinite({ columns, rowCount }: SeriesFrame): void {
  for (const { name, column } of columns) {
    if (column.type !== 'float') continue
    for (let row = 0; row < rowCount; row++) {
      if (Number.isFinite(column.values[row]) || !isValid(column.validity, row)) continue
      const advice = 'filter with isfinite(), divide by nullif(x, 0), or ask for CSV'
      throw new SqlError(
        'invalid',
        '22003',
        `column "${name}" has ${column.values[row]}, which JSON cannot express: ${advice}`,
      )
    }
  }
}

function columnOf(name: string, vector: SqlVector, rowCount: number): Column {
  const { validity } = vector
  switch (vector.type) {
    case 'bool':
      return { type: 'boolean', values: vector.values, validity }
    case 'int2':
    case 'int4':
      return { type: 'integer', values: BigInt64Array.from(vector.values, (value) => BigInt(value)), validity }
    case 'int8':
      return { type: 'integer', values: vector.values, validity }
    case 'float4':
      return { type: 'float', values: Float64Array.from(vector.values), validity }
    case 'float8':
      return { type: 'float', values: vector.values, validity }
    case 'numeric':
      return numbersOf(
        Array.from({ length: rowCount }, (_, row) => vector.values[row] ?? '0'),
        validity,
      )
    case 'text':
    case 'uuid':
      return {
        type: 'string',
        values: Array.from({ length: rowCount }, (_, row) => vector.values[row] ?? ''),
        validity,
      }
    case 'timestamptz':
    case 'timestamp':
      return timesOf(name, vector.values, 1000n, validity)
    case 'date':
      return timesOf(
        name,
        BigInt64Array.from(vector.values, (days) => BigInt(days)),
        DAY_NS,
        validity,
      )
    case 'interval':
      return {
        type: 'string',
        values: Array.from({ length: rowCount }, (_, row) => printInterval(vector.values[row])),
        validity,
      }
  }
}

function numbersOf(texts: readonly string[], validity: Uint32Array | null): Column {
  if (!texts.some((text) => text.includes('.'))) {
    const integers = texts.map(BigInt)
    if (integers.every((n) => BigInt.asIntN(64, n) === n))
      return { type: 'integer', values: BigInt64Array.from(integers), validity }
    if (integers.every((n) => BigInt.asUintN(64, n) === n))
      return { type: 'unsigned', values: BigUint64Array.from(integers), validity }
  }
  return { type: 'float', values: Float64Array.from(texts, Number), validity }
}

/** Converts `values` in place. */
function timesOf(name: string, values: BigInt64Array, unitNs: bigint, validity: Uint32Array | null): Column {
  const max = (2n ** 63n - 1n) / unitNs
  for (let row = 0; row < values.length; row++) {
    if ((values[row] > max || values[row] < -max) && isValid(validity, row)) {
      throw new SqlError(
        'invalid',
        '22008',
        `column "${name}" has a time outside the years 1677 to 2262: cast it to VARCHAR`,
      )
    }
    values[row] *= unitNs
  }
  return { type: 'time', values, validity }
}

function printInterval(interval: SqlInterval | undefined): string {
  if (interval === undefined) return ''
  const { months, days, micros } = interval
  const part = (count: number | bigint, unit: string): string => (Number(count) === 0 ? '' : `${count}${unit}`)
  const date = part(Math.trunc(months / 12), 'Y') + part(months % 12, 'M') + part(days, 'D')
  const time =
    part(micros / 3_600_000_000n, 'H') +
    part((micros / 60_000_000n) % 60n, 'M') +
    part(Number(micros % 60_000_000n) / 1e6, 'S')
  return time === '' ? `P${date || 'T0S'}` : `P${date}T${time}`
}
