/** Counts and reads the points of a running InfluxDB 3. Its queries see both the Parquet files and the points that are only in its WAL. */

import { ClientError } from '../../../client/client-error.ts'
import { setValue } from '../../../client/codec/columns-of-series.ts'
import { MeasurementBuilder } from '../../../client/codec/measurement-builder.ts'
import type { HttpClient } from '../../../client/http-client.ts'
import type { AnswerRow } from '../../../client/run-statement.ts'
import { type PointColumns, pushAll, quoteSqlName, type TagSet, type TimeRange } from '../../../engine/client.ts'
import { cutRange } from '../../rows/cut-range.ts'
import { parseTime } from '../../rows/list-tables.ts'
import { type Counting, sumByInterval, sumCounts } from '../../rows/read-rows.ts'
import { waitAfterFailure } from '../../rows/read-rows-once.ts'
import { DEFAULT_PACE } from '../backfill-options.ts'
import { refuseUnknownDatabase } from '../discover-source.ts'
import type { ServerReader } from '../server-reader.ts'
import {
  databasesOf,
  discoverInfluxdb3,
  listAsPolicies,
  listColumns,
  type TagsAndFields,
} from './discover-influxdb3.ts'
import { stayWithProcess } from './one-process.ts'
import { askInParts, readInParts, type SqlSlice, selectSql, streamSql } from './query-sql.ts'

export async function openInfluxdb3Reader(server: HttpClient): Promise<ServerReader> {
  const client = await stayWithProcess(server)
  let policies = await listAsPolicies(client)
  const sliceOf = ({ database, retentionPolicy, measurement: table, range, signal }: Counting): SqlSlice => {
    const own = policies.find((each) => each.database === database && each.retentionPolicy === retentionPolicy)
    if (own === undefined) refuseUnknownDatabase(client.name, `${database}/${retentionPolicy}`, databasesOf(policies))
    return { client, database: own!.name, table, range, signal }
  }
  const reader: ServerReader = {
    kind: 'influxdb3',
    restarted: client.restarted,
    listDatabases: async () => databasesOf(await listAsPolicies(client)),
    async discover(options) {
      policies = await listAsPolicies(client)
      return await discoverInfluxdb3(client, policies, options)
    },
    async countFields(reading) {
      const fields = [...reading.types.keys()]
      return sumCounts(await askInParts(sliceOf(reading), countsSql(fields)), fields)
    },
    async countByInterval(reading, fields, intervalNs) {
      const { startNs } = reading.range
      const index = `(CAST(time AS BIGINT) - (${startNs})) / ${intervalNs}`
      const rows = await askInParts(sliceOf(reading), `${index} AS at, ${countsSql(fields)}`, ` GROUP BY ${index}`)
      return sumByInterval(rows, fields, (row) => startNs + BigInt(row['at']!) * intervalNs)
    },
    async *readRows(reading) {
      let failureCount = 0
      const onFailure = (error: unknown, range: TimeRange) =>
        waitAfterFailure(error, ++failureCount, { ...reading, range })
      // The server sorts the rows of a query in its memory.
      const ranges = reading.isCut ? [reading.range] : await cutRange(reading, DEFAULT_PACE.slicePointCount, reader)
      for (const range of ranges) {
        const slice = { ...sliceOf(reading), range }
        const read = (part: TimeRange) => readInOrder({ ...slice, range: part }, reading.onInfinite)
        for await (const columns of readInParts(slice, read, onFailure)) {
          failureCount = 0
          if (columns.rowCount > 0) yield columns
        }
      }
    },
  }
  return reader
}

function countsSql(fields: readonly string[]): string {
  return fields.map((name, at) => `count(${quoteSqlName(name)}) AS c${at}`).join(', ')
}

/** Fewer rows are not worth their own columns. */
const PART_ROW_COUNT = 5000

/**
 * Yields all rows of a time together, so that a repeated query can begin after them. It selects `*`, because a list of columns would merge
 * the series of a tag that is newer than the plan.
 */
async function* readInOrder(slice: SqlSlice, onInfinite: (line: string) => void) {
  let kinds: TagsAndFields = new Map()
  const toColumns = async (rows: readonly AnswerRow[]) => {
    if (rows.some((row) => Object.keys(row).some((key) => key !== 'time' && !kinds.has(key))))
      kinds = (await listColumns(slice, slice.table)).get(slice.table) ?? kinds
    return columnsOfRows(slice.table, rows, kinds, onInfinite)
  }
  const waiting: AnswerRow[] = []
  for await (const rows of streamSql(slice, `${selectSql('*', slice)} ORDER BY time`)) {
    pushAll(waiting, rows)
    const last = waiting.at(-1)?.['time']
    if (waiting.length < PART_ROW_COUNT || waiting[0]['time'] === last) continue
    const complete = waiting.splice(0, waiting.findLastIndex((row) => row['time'] !== last) + 1)
    yield { rows: await toColumns(complete), endNs: timeOf(waiting[0]) }
  }
  yield { rows: await toColumns(waiting), endNs: slice.range.endNs }
}

function columnsOfRows(
  measurement: string,
  rows: readonly AnswerRow[],
  kinds: TagsAndFields,
  onInfinite: (line: string) => void,
): PointColumns {
  const builder = new MeasurementBuilder(measurement, rows.length)
  const series: TagSet[] = []
  const seriesIndexes = new Map<string, number>()
  let timeNs = 0n
  for (const [at, row] of rows.entries()) {
    const [tags, infinite]: [[string, string][], string[]] = [[], []]
    for (const [name, value] of Object.entries(row)) {
      if (name === 'time') continue
      const kind = kinds.get(name)
      if (kind === undefined) throw new ClientError('unexpected', `the column ${name} is not in the table's schema`)
      // JSON has null for infinity, which InfluxDB 3 stores for a number such as 1e999.
      if (value === null) infinite.push(name)
      else if (kind !== 'tag') {
        const column = builder.column(name, kind)
        setValue(column, at, value)
        column.markValid(at, rows.length)
      } else if (value !== '') tags.push([name, String(value)])
    }
    if (row['time'] !== rows[at - 1]?.['time']) timeNs = timeOf(row)
    for (const name of infinite)
      onInfinite(`${[measurement, ...tags.map((tag) => tag.join('='))]} ${name}=Inf ${timeNs}`)
    const index = seriesIndexes.getOrInsertComputed(JSON.stringify(tags), () => series.push(tags) - 1)
    builder.commitRow(index, Number(BigInt.asIntN(32, timeNs)), Number(timeNs >> 32n))
  }
  const { series: seriesOfRow, ...columns } = builder.finish()
  return { ...columns, series, seriesOfRow }
}

function timeOf(row: AnswerRow): bigint {
  return parseTime(String(row['time']).replace(/Z?$/, 'Z'))
}
