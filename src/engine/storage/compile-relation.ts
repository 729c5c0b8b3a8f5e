/**
 * Compiles sources to SQL for one relation `(_series, time, f0, f1, …)` with each point once. Flushes, merges, scans
 * and aggregates build on it. If a source has a field with another type, numbers are converted and other values are
 * null. Points that may be duplicates (`dirtySpans`) are reduced to the last value of each field, by source and
 * arrival, or by stamp. Before that, rows that a delete has hidden are left out of their source.
 */

import type { FieldType } from '../domain/field-type.js'
import { isNumeric } from '../domain/field-type.js'
import { isStampField, STAMP_FIELD } from '../domain/stamp-field.js'
import type { TimeRange, TimeSpan } from '../domain/time-range.js'
import { type Tombstone, touchesSpan } from '../domain/tombstone.js'
import { quoteIdentifier, quoteString } from '../duckdb/quote-sql.js'
import { SQL_TYPE } from '../duckdb/sql-type.js'
import type { HiddenRows } from '../memtable/memtable-table.js'
import { estimateDirtyRows, estimateRows } from './estimate-read.js'
import { compileNewestValues } from './newest-values.js'
import type { FileSource, Source, SourceSet } from './source-set.js'
import { repeatingSpans, spanOf } from './source-set.js'

export interface RelationField {
  readonly name: string
  readonly type: FieldType
}

/**
 * A few late points can make days dirty, and reducing takes hundreds of bytes a row. So from this share of the rows on, only the points
 * are reduced that a late or repeated row has. Below it, looking up every row would take longer than it saves.
 */
const DIRTY_SHARE_MAX = 0.02

/** The distance between the ranks of two sources. The rows of a source have their ranks in between, by arrival. */
const ROWS_PER_SOURCE = '4294967296'

/**
 * `seriesPredicate` is SQL about `_series`, or ''. `set` must have sources. With the stamp among the `fields`, a point keeps a
 * row for each stamp, see newest-values.ts, and values are not converted.
 */
export function compileRelation(
  set: SourceSet,
  fields: readonly RelationField[],
  range: TimeRange,
  seriesPredicate: string,
): string {
  const predicate = (source: Source): string[] => [
    ...timePredicates(source, range),
    ...hiddenPredicates(source),
    ...(seriesPredicate === '' ? [] : [seriesPredicate]),
  ]
  const rowsWhere = (conditions: readonly string[]): string =>
    groupSources(set.sources, fields)
      .map((group) => selectFrom(group, fields, [...new Set(group.flatMap(predicate)), ...conditions], ''))
      .join(' UNION ALL ')
  if (set.dirtySpans.length === 0) return rowsWhere([])

  const isDirty = insideSpans(set.dirtySpans)
  const dirty = set.sources
    .map((source, rank) =>
      selectFrom([source], fields, [...predicate(source), isDirty], `, ${rankOf(source, rank)} AS rank`),
    )
    .join(' UNION ALL ')
  if (estimateDirtyRows(set) < DIRTY_SHARE_MAX * estimateRows(set.sources, range)) {
    return `${rowsWhere([`NOT ${isDirty}`])} UNION ALL ${compileNewest(dirty, fields)}`
  }
  const suspects = set.sources.flatMap((source, i) => {
    const spans = repeatingSpans(set.sources, i)
    return spans.length === 0 ? [] : selectFrom([source], [], [...predicate(source), insideSpans(spans)], '')
  })
  const join = (rows: string, kind: string): string => `FROM (${rows}) ${kind} JOIN suspects USING (_series, "time")`
  return (
    `WITH suspects AS MATERIALIZED (${suspects.join(' UNION ALL ')}) ` +
    `${join(rowsWhere([]), 'ANTI')} UNION ALL ${compileNewest(join(dirty, 'SEMI'), fields)}`
  )
}

/** `rows` have a `rank`. */
function compileNewest(rows: string, fields: readonly RelationField[]): string {
  if (fields.some(isStampField)) return compileNewestValues(rows, fields)
  const newest = fields.map((_, i) => `, arg_max(f${i}, rank) AS f${i}`).join('')
  return `SELECT _series, "time"${newest} FROM (${rows}) GROUP BY _series, "time"`
}

/** Returns a time as an SQL constant, with which DuckDB can skip row groups. */
export function timeLiteral(timeNs: bigint): string {
  return `make_timestamp_ns(${timeNs})`
}

function selectFrom(
  group: readonly Source[],
  fields: readonly RelationField[],
  predicates: string[],
  extra: string,
): string {
  const stored = columnsByName(group[0])
  const isExact = fields.some(isStampField)
  const columns = fields.map((field, i) => `, ${fieldExpression(stored, field, isExact)} AS f${i}`).join('')
  const where = predicates.length === 0 ? '' : ` WHERE ${predicates.join(' AND ')}`
  return `SELECT _series, "time"${columns}${extra} FROM ${fromClause(group)}${where}`
}

/**
 * One scan reads all files with the same columns. Each memtable part and each file with hidden rows has its own scan.
 */
function groupSources(sources: readonly Source[], fields: readonly RelationField[]): Source[][] {
  const groups = new Map<string, Source[]>()
  for (const source of sources) {
    const key = source.kind === 'memtable' || source.hidden.length > 0 ? nameOf(source) : columnsKey(source, fields)
    const group = groups.get(key)
    if (group === undefined) groups.set(key, [source])
    else group.push(source)
  }
  return [...groups.values()]
}

function nameOf(source: Source): string {
  return source.kind === 'memtable' ? source.staged.name : source.path
}

function columnsKey({ file }: FileSource, fields: readonly RelationField[]): string {
  return JSON.stringify(file.columns) + fields.length.toString()
}

function fromClause(group: readonly Source[]): string {
  const first = group[0]
  if (first.kind === 'memtable') return first.staged.name
  const paths = (group as readonly FileSource[]).map(({ path }) => quoteString(path))
  return `read_parquet([${paths.join(', ')}], hive_partitioning = false)`
}

function timePredicates(source: Source, range: TimeRange): string[] {
  const span = spanOf(source)
  const predicates: string[] = []
  if (range.startNs > span.minNs) predicates.push(`"time" >= ${timeLiteral(range.startNs)}`)
  if (range.endNs <= span.maxNs) predicates.push(`"time" < ${timeLiteral(range.endNs)}`)
  if (source.kind === 'memtable') predicates.push(`rowid < ${source.rowCount}`)
  return predicates
}

function hiddenPredicates(source: Source): string[] {
  const span = spanOf(source)
  if (source.kind === 'file') {
    return source.hidden
      .filter((tombstone) => touchesSpan(tombstone, span))
      .map((tombstone) => `NOT ${compileTombstone(tombstone, span)}`)
  }
  return compileHiddenRows(source.hidden, span)
}

/** Returns SQL for a staged memtable part that is true for rows that are not hidden. */
export function compileHiddenRows(hidden: readonly HiddenRows[], span: TimeSpan): string[] {
  return hidden
    .filter(({ tombstone }) => touchesSpan(tombstone, span))
    .map(({ tombstone, rowCount }) => `NOT (rowid < ${rowCount} AND ${compileTombstone(tombstone, span)})`)
}

/** Returns SQL that is true for rows that the tombstone hides. The times of the source are in `span`. */
function compileTombstone(tombstone: Tombstone, span: TimeSpan): string {
  const { range, seriesIds } = tombstone
  const conditions: string[] = []
  if (range.startNs > span.minNs) conditions.push(`"time" >= ${timeLiteral(range.startNs)}`)
  if (range.endNs <= span.maxNs) conditions.push(`"time" < ${timeLiteral(range.endNs)}`)
  if (seriesIds !== null) conditions.push(`_series IN (${[...seriesIds].join(', ')})`)
  return conditions.length === 0 ? '(true)' : `(${conditions.join(' AND ')})`
}

export function insideSpans(spans: readonly TimeSpan[]): string {
  return `(${spans.map(insideSpan).join(' OR ')})`
}

function insideSpan({ minNs, maxNs }: TimeSpan): string {
  return `("time" BETWEEN ${timeLiteral(minNs)} AND ${timeLiteral(maxNs)})`
}

function rankOf(source: Source, index: number): string {
  const [stamp] = columnsByName(source).get(STAMP_FIELD.name) ?? []
  // Rows from before the cluster have no stamp. All stamps are above the number of sources.
  const rank = stamp === undefined ? `${index}::BIGINT` : `coalesce(${stamp.sql}, ${index})::HUGEINT`
  const base = `${rank} * ${ROWS_PER_SOURCE}`
  // Two files may have the same row, with the same stamp.
  return `${base} + ${source.kind === 'memtable' ? 'rowid' : index}`
}

function fieldExpression(
  stored: ReadonlyMap<string, readonly TypedSql[]>,
  field: RelationField,
  isExact: boolean,
): string {
  const expressions = (stored.get(field.name) ?? [])
    .filter(({ type }) => !isExact || type === field.type)
    .map(({ sql, type }) => castExpression(sql, type, field.type))
    .filter((sql) => sql !== null)
  if (expressions.length === 0) return `NULL::${SQL_TYPE[field.type]}`
  return expressions.length === 1 ? expressions[0] : `coalesce(${expressions.join(', ')})`
}

interface TypedSql {
  readonly sql: string
  readonly type: FieldType
}

/** Returns the fields of a source. A memtable part may span several shards, in which a field has different types. */
function columnsByName(source: Source): ReadonlyMap<string, readonly TypedSql[]> {
  const columns = new Map<string, TypedSql[]>()
  const add = (name: string, column: TypedSql): void => {
    const known = columns.get(name)
    if (known === undefined) columns.set(name, [column])
    else known.push(column)
  }
  if (source.kind === 'memtable') {
    for (const [i, { name, type }] of source.fields.entries()) add(name, { sql: `c${i}`, type })
    return columns
  }
  for (const { kind, name, column, type } of source.file.columns) {
    if (kind === 'field') add(name, { sql: quoteIdentifier(column), type })
  }
  return columns
}

const INTEGER_MIN = '(-9223372036854775808)::BIGINT'

/**
 * Returns SQL that reads a column of type `from` as type `to`, as castColumn does. Returns null when its values count
 * as missing.
 */
function castExpression(sql: string, from: FieldType, to: FieldType): string | null {
  if (from === to) return sql
  if (!isNumeric(from) || !isNumeric(to)) return null
  if (to === 'float') return `CAST(${sql} AS ${SQL_TYPE[to]})`
  if (from !== 'float') return wrapped(sql, to)
  // Go truncates where DuckDB rounds, and makes the smallest integer of values that do not fit.
  const integer = `coalesce(try_cast(trunc(${sql}) AS BIGINT), ${INTEGER_MIN})`
  if (to === 'integer') return `CASE WHEN ${sql} IS NULL THEN NULL ELSE ${integer} END`
  const large = `coalesce(try_cast(trunc(${sql}) AS UBIGINT), 0)`
  return `CASE WHEN ${sql} IS NULL THEN NULL WHEN ${sql} < ${HALF_RANGE} THEN ${wrapped(integer, to)} ELSE ${large} END`
}

const HALF_RANGE = '9223372036854775808'

/** Reads the same 64 bits with or without a sign. */
function wrapped(sql: string, to: FieldType): string {
  const whole = `(${sql})::HUGEINT`
  return to === 'unsigned'
    ? `((${whole} + 18446744073709551616) % 18446744073709551616)::UBIGINT`
    : `((${whole} + ${HALF_RANGE}) % 18446744073709551616 - ${HALF_RANGE})::BIGINT`
}
