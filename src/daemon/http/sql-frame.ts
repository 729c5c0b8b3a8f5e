/** Runs SQL for a data frame: one table with the selected columns, whose types are known before the first row. */

import {
  type Column,
  DAY_NS,
  isValid,
  numberAlike,
  ownerOfStoredTime,
  type SqlChunk,
  type SqlColumn,
  type SqlEngine,
  SqlError,
  type SqlInterval,
  type SqlRequest,
  type SqlVector,
  unescapeColumn,
} from '../../engine/index.ts'
import { columnOf } from './encode/frames-of-chunk.ts'
import type { TableEvent, TableType } from './encode/table-events.ts'

const TYPES = {
  bool: { kind: 'boolean' },
  int2: { kind: 'integer' },
  int4: { kind: 'integer' },
  int8: { kind: 'integer' },
  float4: { kind: 'float' },
  float8: { kind: 'float' },
  numeric: { kind: 'float' },
  text: { kind: 'string' },
  uuid: { kind: 'string' },
  timestamptz: { kind: 'time', zone: 'UTC' },
  timestamp: { kind: 'time' },
  date: { kind: 'date' },
  interval: { kind: 'duration' },
} as const satisfies Record<SqlColumn['type'], TableType>

/** Throws `SqlError`. */
export async function* sqlFrame(sql: SqlEngine, request: SqlRequest): AsyncGenerator<TableEvent> {
  const result = await sql.run({ ...request, hasStoredTimes: true })
  try {
    const all = result.columns.map((column, at) => ({ ...column, at, owner: ownerOfStoredTime(column.name) }))
    const selected = all.filter(({ owner, type }) => owner === null || type !== 'int8')
    const storedTimes = selected.map((column) => {
      // The second column of a name has the second stored time. After a join with USING, one column can have either.
      const earlierCount = selected.filter(({ name, at }) => name === column.name && at < column.at).length
      return all.filter((each) => each.owner === column.name && !selected.includes(each)).slice(earlierCount)
    })
    const columnsOf = ({ rowCount, columns: vectors }: SqlChunk): Column[] =>
      selected.map((column, index) => {
        const converted = convert(column, vectors[column.at], rowCount)
        for (const { at } of storedTimes[index].toReversed()) refineTimes(converted, vectors[at])
        return converted
      })
    // Most faults of a statement come before its first row. They can still get a status then.
    let chunk = await result.next()
    let columns = chunk && columnsOf(chunk)
    // With the stored name of `load %`, a frame that is written back adds no second field.
    const names = numberAlike(selected.map(({ name }) => unescapeColumn(name)))
    const typeOf = ({ type, integerType: kind }: SqlColumn): TableType => (kind === undefined ? TYPES[type] : { kind })
    yield { kind: 'schema', fields: selected.map((column, index) => ({ name: names[index], type: typeOf(column) })) }
    while (chunk !== null) {
      yield { kind: 'rows', rowCount: chunk.rowCount, columns: columns! }
      chunk = await result.next()
      columns = chunk && columnsOf(chunk)
    }
  } finally {
    await result.close()
  }
}

function convert({ name, integerType }: SqlColumn, vector: SqlVector, rowCount: number): Column {
  const { validity } = vector
  const each = <T>(convertOne: (row: number) => T, absent: T): T[] =>
    Array.from({ length: rowCount }, (_, row) => (isValid(validity, row) ? convertOne(row) : absent))
  const within64Bits = (value: bigint, advice: string): bigint => {
    if (BigInt.asIntN(64, value) === value) return value
    throw new SqlError('invalid', '22003', `column "${name}" has a value that does not fit 64 bits: ${advice}`)
  }
  switch (vector.type) {
    case 'date':
      return { type: 'integer', values: BigInt64Array.from(vector.values, BigInt), validity }
    case 'interval': {
      const values = each((row) => within64Bits(lengthOf(name, vector.values[row]), 'take its epoch()'), 0n)
      return { type: 'integer', values: BigInt64Array.from(values), validity }
    }
    case 'numeric': {
      const digits = each((row) => vector.values[row], '0')
      if (integerType === undefined) return { type: 'float', values: Float64Array.from(digits, Number), validity }
      if (integerType === 'unsigned') return { type: 'unsigned', values: BigUint64Array.from(digits, BigInt), validity }
      const values = BigInt64Array.from(digits, (text) =>
        within64Bits(BigInt(text), 'cast it to DOUBLE, UBIGINT or VARCHAR'),
      )
      return { type: 'integer', values, validity }
    }
    default:
      return columnOf(name, vector, rowCount)
  }
}

/** In nanoseconds. */
function lengthOf(name: string, { months, days, micros }: SqlInterval): bigint {
  if (months === 0) return BigInt(days) * DAY_NS + micros * 1000n
  throw new SqlError('invalid', '22015', `column "${name}" has months, which have no fixed length: cast it to VARCHAR`)
}

/** Gives each time the nanoseconds of a stored time in the same microsecond. */
function refineTimes(column: Column, stored: SqlVector): void {
  if (column.type !== 'time' || stored.type !== 'int8') return
  const { values } = column
  for (let row = 0; row < values.length; row++) {
    const timeNs = stored.values[row]
    if (timeNs === values[row] || !isValid(stored.validity, row)) continue
    if (microsecondOf(timeNs) === microsecondOf(values[row])) values[row] = timeNs
  }
}

function microsecondOf(timeNs: bigint): bigint {
  return (timeNs < 0n ? timeNs - 999n : timeNs) / 1000n
}
