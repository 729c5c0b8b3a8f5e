/**
 * The parts of SQL that scans and aggregates share. Our index has resolved the tags, so ClickHouse gets ids of series. They have the aliases
 *
 *   g    the group of the series
 *   p    its place among all series of the request
 *   f0…  the fields of the request, each null unless the row has a value that can be read as the field's type
 */

import { groupBy } from '../domain/collections/group-by.js'
import type { FieldType } from '../domain/field-type.js'
import { PIECE_ROWS, type Steps } from '../domain/work/steps.js'
import type { SqlValue } from '../duckdb/duckdb.js'
import type { Expr } from '../influxql/ast.js'
import type { SeriesTable } from '../metadata/series/series-table.js'
import { type ScanField, type ScanRequest, seriesCountOf } from '../query/scan.js'
import { compileCondition, type FilterDialect } from '../storage/sql/compile-filter.js'
import type { Block } from './native-format.js'
import { encodeBlock } from './native-format.js'
import { fieldIdOf } from './schema.js'
import type { ExternalTable, Settings } from './server.js'
import { floatLiteral, isIn, isInRange, stringLiteral } from './sql-text.js'

export interface Read {
  readonly source: Source
  pause(): Promise<void>
  select(sql: string, table: ExternalTable | null, blockRows?: number): AsyncIterable<Block>
}

/** More series go along as a table. */
const WRITTEN_SERIES_MAX = 256
const FILTER_COUNT_MAX = 16
/** ClickHouse plans a query with more columns of fields too slowly. */
export const COLUMN_COUNT_MAX = 24

export const READ_SETTINGS: Settings = {
  // The same series, field and time are always in one partition.
  do_not_merge_across_partitions_select_final: 1,
  optimize_move_to_prewhere_if_final: 1,
  // The id of a series does not tell its shard: it may have another one in each partition.
  optimize_skip_unused_shards: 0,
  optimize_distributed_group_by_sharding_key: 0,
}

/** One measurement of one policy. */
export interface Source {
  readonly points: string
  readonly policy: bigint
  readonly seriesTable: SeriesTable
}

export interface Selection {
  /** The ordinal of the series at each place. */
  readonly ordinals: Uint32Array
  /** The remaining condition on `f0…`. Null: there is none. Undefined: SQL cannot express it. */
  readonly filter: string | null | undefined
  /** Whether the request has more than one stored field. Their values are in different rows. */
  readonly hasManyFields: boolean
  readonly table: ExternalTable | null
  /** Puts the aliases that the SELECT uses before it. With `isJoined`, the fields are aggregates, for a GROUP BY of series and time. */
  withAliases(select: string, isJoined: boolean): string
  /** `FROM … WHERE …` */
  readonly from: string
}

/** It always lists the series, even all of a measurement: ClickHouse may have others, which this node does not know yet. */
export function* selectValues(source: Source, request: ScanRequest, needsPlaces: boolean): Steps<Selection> {
  const { groups, fields, table: name } = request
  const count = groups.reduce((sum, group) => sum + seriesCountOf(group), 0)
  const ordinals = new Uint32Array(count)
  const ids = new BigUint64Array(count)
  const numbers = { g: new Uint32Array(count), p: new Uint32Array(count), k: new Uint32Array(count) }
  const filters = new Map<Expr | null, number>()
  let place = 0
  for (const [group, { parts }] of groups.entries()) {
    for (const { series, filter } of parts) {
      if (!filters.has(filter)) filters.set(filter, filters.size)
      numbers.g.fill(group, place, place + series.length)
      numbers.k.fill(filters.get(filter)!, place, place + series.length)
      for (const ordinal of series) {
        ordinals[place] = ordinal
        ids[place] = source.seriesTable.idOf(ordinal)
        numbers.p[place] = place
        if (++place % PIECE_ROWS === 0) yield null
      }
    }
  }
  const isWritten = count <= WRITTEN_SERIES_MAX
  const lookUp = (key: keyof typeof numbers): string => {
    const values = numbers[key]
    if (values.every((value) => value === values[0])) return `materialize(${values[0]})`
    return isWritten ? `transform(series, CAST([${ids}], 'Array(UInt64)'), [${values}], 0)` : `selection.${key}0`
  }
  const fieldIds = fields.map((field) => fieldIdOf(name.measurement, field.name))
  const needsJoin = !isWritten && (needsPlaces || groups.length > 1 || filters.size > 1)
  const join = needsJoin ? ' ANY LEFT JOIN selection ON series = selection.id' : ''
  const isSelected = isWritten ? isIn('series', ids) : 'series IN (SELECT id FROM selection)'
  return {
    ordinals,
    filter: compileFilters([...filters.keys()], request),
    hasManyFields: new Set(fieldIds).size > 1,
    table: isWritten ? null : selectionTable(ids, numbers),
    withAliases: (select, isJoined) => {
      const used = new Set(select.match(/\bf\d+\b/g))
      const keys = (['g', 'p', 'k'] as const).map(
        (key) => `toUInt64(${key === 'p' && !needsPlaces ? 'series' : lookUp(key)}) AS ${key}`,
      )
      const values = fields.flatMap(({ type }, i) =>
        used.has(`f${i}`) ? `${isJoined ? 'any' : ''}(${valueAs(type, `field = ${fieldIds[i]}`)}) AS f${i}` : [],
      )
      return `WITH ${[...keys, ...values].join(', ')} ${select}`
    },
    from: `FROM ${source.points} FINAL${join} WHERE policy = ${source.policy} AND ${isIn('field', new Set(fieldIds))} AND ${isInRange(request.range)} AND ${isSelected}`,
  }
}

function selectionTable(ids: BigUint64Array, numbers: Record<string, Uint32Array>): ExternalTable {
  const columns = [
    ['id', 'UInt64', ids] as const,
    ...Object.entries(numbers).map(([key, values]) => [`${key}0`, 'UInt32', values] as const),
  ]
  return {
    name: 'selection',
    structure: columns.map(([name, type]) => `${name} ${type}`).join(', '),
    body: encodeBlock(ids.length, columns),
  }
}

const HALF_RANGE = floatLiteral(2 ** 63)
const AS_INTEGER = `if(f >= -${HALF_RANGE} AND f < ${HALF_RANGE}, toInt64(f), toInt64(-9223372036854775808))`

/** Which stored types count, and their value, as `castColumn` converts them. */
const READERS = {
  float: ['type <= 3', 'multiIf(type = 1, f, type = 2, toFloat64(i), toFloat64(toUInt64(i)))'],
  integer: ['type <= 3', `if(type = 1, ${AS_INTEGER}, i)`],
  unsigned: [
    'type <= 3',
    `multiIf(type > 1, toUInt64(i), f < ${HALF_RANGE}, toUInt64(${AS_INTEGER}), f < 2 * ${HALF_RANGE}, toUInt64(f), toUInt64(0))`,
  ],
  string: ['type = 4', 's'],
  boolean: ['type = 5', 'toUInt8(i)'],
} as const satisfies Record<FieldType, readonly [string, string]>

/** The value of a row as `type`; null unless it can be read so, and `condition` is true. */
export function valueAs(type: FieldType, condition = 'true'): string {
  const [isReadable, value] = READERS[type]
  return `if(${condition} AND ${isReadable}, ${value}, NULL)`
}

/** SQL that is true for the values that one of the fields can read. */
export function isReadBy(measurement: string, fields: readonly ScanField[]): string {
  const byType = [...groupBy(fields, ({ type }) => READERS[type][0])].map(([isReadable, some]) => {
    return `${isIn('field', new Set(some.map(({ name }) => fieldIdOf(measurement, name))))} AND ${isReadable}`
  })
  return `(${byType.join(' OR ') || 'false'})`
}

const DIALECT: FilterDialect = {
  literal: (value: SqlValue) => {
    if (typeof value === 'string') return stringLiteral(value)
    return typeof value === 'number' ? floatLiteral(value) : `toInt64(${value})`
  },
  // ClickHouse's RE2 lets a dot match a line break by default.
  match: (column, source) => `match(${column}, ${stringLiteral(`(?-s)${source}`)})`,
}

function compileFilters(filters: readonly (Expr | null)[], { fields }: ScanRequest): string | null | undefined {
  if (filters.every((filter) => filter === null)) return null
  if (filters.length > FILTER_COUNT_MAX) return undefined
  const compiled = filters.map((filter) => (filter === null ? 'true' : compileCondition(filter, fields, DIALECT)))
  if (compiled.includes(null)) return undefined
  return compiled.length === 1 ? compiled[0] : `(${compiled.map((sql, k) => `k = ${k} AND ${sql}`).join(' OR ')})`
}
