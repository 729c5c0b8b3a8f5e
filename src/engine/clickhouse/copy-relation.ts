/**
 * Makes rows in ClickHouse readable for a user's SQL, by copying those of an ordinary scan into a table of DuckDB. So SQL has one
 * meaning with both storage engines. The relation has exactly the points that `SELECT *` returns for its range and series.
 */

import { rangeSetOf } from '../domain/range-set.js'
import { floorToInterval, type TimeRange } from '../domain/time-range.js'
import { VECTOR_ROWS } from '../duckdb/column-appender.js'
import type { Duckdb } from '../duckdb/duckdb.js'
import { SQL_TYPE } from '../duckdb/sql-type.js'
import type { SeriesTable } from '../metadata/series/series-table.js'
import { writeSeriesDictionary } from '../parquet/write-series-dictionary.js'
import type { GroupRows, ScanField } from '../query/scan.js'
import type { DatabaseRuntime } from '../state/database-runtime.js'
import { refuseUnsigned } from '../storage/sql/compile-field.js'
import {
  keepIfEnough,
  type OpenRelation,
  OWN_TABLE_PREFIX,
  type RelationRequest,
} from '../storage/sql/open-relation.js'
import type { PointScan } from './scan-values.js'

export interface CopyParts {
  readonly duckdb: Duckdb
  readonly runtime: DatabaseRuntime
  pause(): Promise<void>
  scan(request: PointScan): AsyncIterable<GroupRows>
}

interface Copy {
  readonly rowCount: number
  readonly series: ReadonlySet<number>
  /** Of the last row of the scan. */
  readonly lastNs: bigint
}

/** A search copies so many rows from its end, and then all. */
const SEARCHED_ROW_COUNTS = [2048, 65_536]

let copyCount = 0

export async function copyRelation(parts: CopyParts, request: RelationRequest): Promise<OpenRelation> {
  const { search } = request
  for (const rowLimit of search === null ? [] : SEARCHED_ROW_COUNTS) {
    const relation = await openCopy(parts, request, rowLimit)
    const isEnough = async () => relation.estimatedRowCount < rowLimit || (await search!.isEnough(relation))
    if (await keepIfEnough(relation, isEnough)) return relation
  }
  return await openCopy(parts, request, 0)
}

/** `rowLimit`: 0 = all rows. */
async function openCopy(parts: CopyParts, request: RelationRequest, rowLimit: number): Promise<OpenRelation> {
  const { duckdb, runtime, pause } = parts
  const { table, range, fields, tagKeys } = request
  const tables: string[] = []
  const release = async (): Promise<void> => {
    // It fails only while DuckDB closes.
    for (const name of tables) await duckdb.dropTable(name).catch(() => {})
  }
  try {
    const rows = `${OWN_TABLE_PREFIX}copy_${copyCount++}`
    const declared = fields.map(({ type }, i) => `, f${i} ${SQL_TYPE[type]}`).join('')
    await duckdb.run(`CREATE TABLE ${rows} (_series UBIGINT, "time" TIMESTAMP_NS${declared})`)
    tables.push(rows)
    const scan = scanOf(runtime, request, rowLimit)
    const { rowCount, series, lastNs } = await copyRows(parts, request, scan, rows)
    if (tagKeys.length > 0) {
      await writeSeriesDictionary(duckdb, `${rows}_tags`, [...series], tagKeys, runtime.seriesTable, pause)
      tables.push(`${rows}_tags`)
    }
    const columns = [
      ...fields.map((field, i) => `, ${checkUnsigned(runtime, request, field, `f${i}`)} AS f${i}`),
      ...tagKeys.map((_, i) => `, t${i}`),
    ]
    const groups = runtime.fieldTypes.groupsIn(table.retentionPolicy, table.measurement, range)
    const from = tables.length === 1 ? rows : `${rows} JOIN ${rows}_tags USING (_series)`
    const where = rowCount === rowLimit ? ` WHERE ${beforeMicrosecond(lastNs, scan.isDescending)}` : ''
    return {
      sql: rowCount === 0 ? null : `SELECT _series, "time"${columns.join('')} FROM ${from}${where}`,
      estimatedRowCount: rowCount,
      hasTimesBefore1970: groups.some(({ startNs }) => startNs < 0n),
      dictionaryRowCount: tagKeys.length === 0 ? 0 : series.size,
      recheck: async () => {},
      explain: async (error) => error,
      release,
    }
  } catch (error) {
    await release()
    throw duckdb.explain(error)
  }
}

/** A point also exists when only a field that the statement does not name has a value. */
function scanOf({ fieldTypes, seriesIndex }: DatabaseRuntime, request: RelationRequest, rowLimit: number): PointScan {
  const { table, range, fields, search } = request
  const series = request.series ?? seriesIndex.ordinalsOf(table.measurement).slice()
  const stored = [...fieldTypes.typesIn(table.retentionPolicy, table.measurement, range)].flatMap(([name, types]) =>
    Array.from(types, (type) => ({ name, type })),
  )
  return {
    table,
    range,
    groups: series.length === 0 ? [] : [{ parts: [{ series, filter: null }] }],
    fields: [...fields, ...stored],
    outputFieldCount: fields.length,
    wantsEveryPoint: true,
    isDescending: search?.end === 'newest',
    rowLimitPerGroup: rowLimit,
  }
}

/** Takes a connection of DuckDB only while it has rows, and not while it waits for ClickHouse. */
async function copyRows(parts: CopyParts, request: RelationRequest, scan: PointScan, table: string): Promise<Copy> {
  const { duckdb, runtime, pause } = parts
  const types = ['unsigned' as const, 'time' as const, ...request.fields.map(({ type }) => type)]
  const copy = { rowCount: 0, series: new Set<number>(), lastNs: 0n }
  for await (const { rowCount, series, timestamps, columns } of parts.scan(scan)) {
    request.checkRowCount((copy.rowCount += rowCount))
    const ids = idsOf(series, runtime.seriesTable, copy.series)
    copy.lastNs = timestamps[rowCount - 1]
    const all = [
      { type: 'unsigned' as const, values: ids, validity: null },
      { type: 'time' as const, values: timestamps, validity: null },
      ...columns,
    ]
    await duckdb.append(table, types, pause, async (appender) => {
      for (let start = 0; start < rowCount; start += VECTOR_ROWS) {
        const slices = all.map((column) => ({ column, start }))
        await appender.append(slices, Math.min(VECTOR_ROWS, rowCount - start))
      }
    })
  }
  return copy
}

/** Also adds the series to `seen`. The rows of a series mostly follow each other. */
function idsOf(series: Uint32Array, seriesTable: SeriesTable, seen: Set<number>): BigUint64Array {
  const ids = new BigUint64Array(series.length)
  for (let from = 0, to = 0; from < series.length; from = to) {
    while (to < series.length && series[to] === series[from]) to++
    seen.add(series[from])
    ids.fill(seriesTable.idOf(series[from]), from, to)
  }
  return ids
}

/** A scan wraps a large unsigned value around when it reads it as an integer. SQL refuses it. */
function checkUnsigned(runtime: DatabaseRuntime, { table, range }: RelationRequest, field: ScanField, column: string) {
  if (field.type !== 'integer') return column
  const unsigned = runtime.fieldTypes
    .groupsIn(table.retentionPolicy, table.measurement, range)
    .filter(({ measurements }) => measurements.get(table.measurement)!.get(field.name) === 'unsigned')
  if (unsigned.length === 0) return column
  const isUnsigned = rangeSetOf(unsigned).map(isInside).join(' OR ')
  return `CASE WHEN ${column} < 0 AND (${isUnsigned}) THEN ${refuseUnsigned(field.name)} ELSE ${column} END`
}

function isInside({ startNs, endNs }: TimeRange): string {
  return `epoch_ns("time") BETWEEN ${startNs} AND ${endNs - 1n}`
}

/** A limit may have cut the rows of the last microsecond, which SQL sorts as equals. So none of them counts. */
function beforeMicrosecond(lastNs: bigint, isDescending: boolean): string {
  const startNs = floorToInterval(lastNs, 1000n)
  return isDescending ? `epoch_ns("time") >= ${startNs + 1000n}` : `epoch_ns("time") < ${startNs}`
}
