/**
 * Scans with DuckDB, which reads, removes duplicates, filters and sorts. Rows are returned as columns for each group.
 * Filters that SQL cannot express exactly are applied here.
 */

import type { Column } from '../../domain/columns/column.js'
import type { TimeRange } from '../../domain/time-range.js'
import type { EndSignal } from '../../domain/work/ending.js'
import { finishWith } from '../../domain/work/steps.js'
import type { ColumnChunk } from '../../duckdb/column-reader.js'
import type { SqlValue } from '../../duckdb/duckdb.js'
import { decidingFieldCount, type GroupRows, type ScanGroup, type ScanRequest } from '../../query/scan.js'
import { type ColumnPiece, concatColumns, endOfRun } from '../concat-columns.js'
import { filterRows } from '../filter-rows.js'
import type { GroupSurvey } from '../plan/read-facts.js'
import type { SourceSet } from '../source-set.js'
import { compileFilter } from './compile-filter.js'
import { compileRelation } from './compile-relation.js'
import { joinSelection, type SelectionContext, seriesPredicate, withSelection } from './series-selection.js'
import { streamChecked } from './stream-checked.js'

/**
 * The rows of a group are returned in pieces of this size, so that answers are streamed. With many fields, pieces are
 * smaller.
 */
const PIECE_ROWS = 65_536
const PIECE_VALUES = PIECE_ROWS / 4
/** The size of a piece that is filtered here, which takes about 5 ms. */
const FILTERED_PIECE_ROWS = 8192
/** The greatest limit for which the first rows of a group are searched by time alone. */
const FIRST_ROWS_MAX = 16

export function scanBySql(
  context: SelectionContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
  signal: EndSignal,
): AsyncGenerator<GroupRows> {
  return withSelection(context, request.groups, async function* (selection) {
    const narrowed = await narrowToFirstRows(context, set, request, survey, selection, signal)
    const { sql, values, isFiltered } = compileScan(context, set, narrowed, survey, selection)
    const types = ['integer' as const, 'integer' as const, 'time' as const, ...request.fields.map(({ type }) => type)]
    const chunks = streamChecked(context, sql, values, types, signal)
    yield* groupChunks(chunks, request, isFiltered ? null : request.groups, context.pause)
  })
}

/** Whether DuckDB has to sort at least so many rows for a scan without a limit. Reads only the fields of the filter. */
export async function hasRowsToSort(
  context: SelectionContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
  rowCount: number,
  signal: EndSignal,
): Promise<boolean> {
  const counts = withSelection(context, request.groups, (selection) => {
    const { sql, values } = compileRows(context, set, { ...request, outputFieldCount: 0 }, survey, selection)
    const counting = `SELECT count(*)::BIGINT FROM (SELECT 1 ${sql} LIMIT ${rowCount})`
    return streamChecked(context, counting, values, ['integer'], signal)
  })
  for await (const { columns } of counts) return Number(columns[0].values[0]) === rowCount
  return false
}

interface CompiledScan {
  readonly sql: string
  readonly values: readonly SqlValue[]
  /** False when the rows must still be filtered. */
  readonly isFiltered: boolean
}

function compileScan(
  context: SelectionContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
  selection: string,
): CompiledScan {
  const { fields, isDescending, rowLimitPerGroup, groups } = request
  const rows = compileRows(context, set, request, survey, selection)
  const columns = ['s.grp', 's.ord', 'r."time"', ...fields.map((_, i) => `r.f${i}`)]
  const direction = isDescending ? ' DESC' : ''
  const order = `r."time"${direction}, s.position${direction}`
  let sql = `SELECT ${columns.join(', ')} ${rows.sql}`
  const isCut = rowLimitPerGroup > 0 && rows.isFiltered
  if (isCut && groups.length > 1) {
    sql += ` QUALIFY row_number() OVER (PARTITION BY s.grp ORDER BY ${order}) <= ${rowLimitPerGroup}`
  }
  sql += ` ORDER BY s.grp, ${order}`
  if (isCut && groups.length === 1) sql += ` LIMIT ${rowLimitPerGroup}`
  return { ...rows, sql }
}

/** The clauses FROM and WHERE, with the rows as `r` and the selection as `s`. */
function compileRows(
  context: SelectionContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
  selection: string,
): CompiledScan {
  const { fields, groups, range } = request
  const relation = compileRelation(set, fields, range, seriesPredicate(groups, survey, context.seriesTable))
  const { filter } = survey
  const compiled = filter === null || filter === undefined ? null : compileFilter(filter, fields)
  const conditions: string[] = []
  const present = Array.from({ length: decidingFieldCount(request) }, (_, i) => `f${i} IS NOT NULL`)
  if (present.length > 0) conditions.push(`(${present.join(' OR ')})`)
  if (compiled !== null) conditions.push(compiled.sql)
  const where = conditions.length === 0 ? '' : ` WHERE ${conditions.join(' AND ')}`
  return {
    sql: `FROM ${joinSelection(relation)}${where}`,
    values: [selection, ...(compiled?.values ?? [])],
    isFiltered: filter === null || compiled !== null,
  }
}

/**
 * Narrows the time range of a scan that needs only the first few rows of each group. It first reads only the times, and
 * finds that of each series' n-th row. The scan then skips everything beyond the furthest of these times. For "the last
 * point of every host", that is nearly everything. This is possible only when every row is in the answer, so that n
 * rows of a series are n rows of the answer.
 */
async function narrowToFirstRows(
  context: SelectionContext,
  set: SourceSet,
  request: ScanRequest,
  survey: GroupSurvey,
  selection: string,
  signal: EndSignal,
): Promise<ScanRequest> {
  const { rowLimitPerGroup: limit, groups, isDescending, range } = request
  if (limit === 0 || limit > FIRST_ROWS_MAX || groups.length < 2 || survey.filter !== null) return request
  const relation = compileRelation(set, [], range, seriesPredicate(groups, survey, context.seriesTable))
  const [nearest, furthest] = isDescending ? ['max', 'min'] : ['min', 'max']
  const sql =
    `SELECT ${furthest}(bound) FROM (SELECT ${nearest}(r."time", ${limit})[-1] AS bound ` +
    `FROM (${relation}) AS r JOIN ${selection} USING (_series) GROUP BY _series)`
  for await (const { columns } of streamChecked(context, sql, [], ['time'], signal)) {
    const [bound] = columns[0].values as BigInt64Array
    if (columns[0].validity !== null) return request
    const narrowed = isDescending
      ? { startNs: bound, endNs: range.endNs }
      : { startNs: range.startNs, endNs: bound + 1n }
    return (await hasEmptyRows(context, set, request, narrowed, signal)) ? request : { ...request, range: narrowed }
  }
  return request
}

/** Whether a row in the range has none of the deciding fields. Such a row is not in the answer. */
async function hasEmptyRows(
  context: SelectionContext,
  set: SourceSet,
  request: ScanRequest,
  range: TimeRange,
  signal: EndSignal,
): Promise<boolean> {
  const deciding = request.fields.slice(0, decidingFieldCount(request))
  const relation = compileRelation(set, deciding, range, '')
  const isEmpty = deciding.map((_, i) => `f${i} IS NULL`).join(' AND ')
  const sql = `SELECT count(*)::BIGINT FROM (${relation}) WHERE ${isEmpty === '' ? 'false' : isEmpty}`
  for await (const { columns } of streamChecked(context, sql, [], ['integer'], signal)) {
    return (columns[0].values as BigInt64Array)[0] > 0n
  }
  return false
}

/**
 * Cuts a stream that is ordered by group into rows for each group. `filters` has the groups whose filters must still be
 * applied.
 */
async function* groupChunks(
  chunks: AsyncGenerator<ColumnChunk>,
  request: ScanRequest,
  filters: readonly ScanGroup[] | null,
  pause: () => Promise<void>,
): AsyncGenerator<GroupRows> {
  const pieceRows = Math.min(filters === null ? PIECE_ROWS : FILTERED_PIECE_ROWS, PIECE_VALUES / request.fields.length)
  let pieces: ColumnPiece[] = []
  let rowCount = 0
  let group = -1
  let emitted = 0
  const take = async (): Promise<GroupRows | null> => {
    const rows = rowCount === 0 ? null : makeRows(group, pieces, rowCount, request)
    pieces = []
    rowCount = 0
    const filtered =
      rows === null || filters === null ? rows : await finishWith(filterRows(rows, filters[group], request), pause)
    if (filtered === null) return null
    const cut = cutRows(filtered, request.rowLimitPerGroup, emitted)
    emitted += cut.rowCount
    const outputs = { ...cut, columns: cut.columns.slice(0, request.outputFieldCount) }
    return outputs.rowCount > 0 ? outputs : null
  }
  for await (const { rowCount: chunkRows, columns } of chunks) {
    const groupNumbers = columns[0].values as BigInt64Array
    for (let from = 0; from < chunkRows;) {
      const to = endOfRun(groupNumbers, from, chunkRows)
      const next = Number(groupNumbers[from])
      if (next !== group || rowCount >= pieceRows) {
        const rows = await take()
        if (rows !== null) yield rows
        if (next !== group) emitted = 0
        group = next
      }
      pieces.push({ columns, from, to })
      rowCount += to - from
      from = to
    }
  }
  const rows = await take()
  if (rows !== null) yield rows
}

function makeRows(group: number, pieces: readonly ColumnPiece[], rowCount: number, request: ScanRequest): GroupRows {
  const ordinals = concatColumns(pieces, 1, rowCount).values as BigInt64Array
  const halves = new Int32Array(ordinals.buffer)
  const series = new Uint32Array(rowCount)
  for (let i = 0; i < rowCount; i++) series[i] = halves[2 * i]
  const columns: Column[] = request.fields.map((_, i) => concatColumns(pieces, 3 + i, rowCount))
  return { group, rowCount, timestamps: concatColumns(pieces, 2, rowCount).values as BigInt64Array, series, columns }
}

function cutRows(rows: GroupRows, limit: number, emitted: number): GroupRows {
  return limit > 0 && emitted + rows.rowCount > limit ? { ...rows, rowCount: Math.max(0, limit - emitted) } : rows
}
