/**
 * Merges some files of one shard group. The new file has each of their points once, or in a cluster once for each stamp, without
 * the rows that deletes have hidden. The caller has compared the inputs with their SHA-256. Where no point can be repeated or hidden, the row count of
 * the new file must be the sum of theirs.
 */

import type { CompactionPlan } from '../../compaction/plan-compaction.js'
import { assert } from '../../domain/errors.js'
import { isStampField } from '../../domain/stamp-field.js'
import { ALL_TIME, type TimeSpan } from '../../domain/time-range.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { pathListSql, readParquetSql } from '../../duckdb/literal-path.js'
import { quoteIdentifier } from '../../duckdb/quote-sql.js'
import { SQL_TYPE } from '../../duckdb/sql-type.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { nameColumns } from '../../parquet/name-columns.js'
import { hasManySeries, type ParquetRows, writeParquetFile } from '../../parquet/write-parquet-file.js'
import type { FileColumn, FileEntry } from '../../registry/file-entry.js'
import { type ColumnPiece, concatColumns } from '../concat-columns.js'
import { type FileSource, hasStamps, selectSources } from '../source-set.js'
import { compileRelation } from '../sql/compile-relation.js'
import { clipSpan, hullOf, spansOverlap, unionSpans } from '../time-span.js'
import type { WriteContext } from './files-writer.js'
import { type FewRowsFile, fewRowsMax, toFileRows, writeFewRows } from './write-few-rows.js'

/** `olderFiles`: older files of the table that are not merged. Returns null when no row remains. */
export async function mergeFiles(
  context: WriteContext,
  duckdb: Duckdb,
  plan: CompactionPlan,
  sourceOf: (file: FileEntry) => FileSource,
  olderFiles: readonly FileEntry[],
  seriesTable: SeriesTable,
): Promise<FileEntry | null> {
  const sources = plan.map(sourceOf)
  const set = selectSources(sources, ALL_TIME)
  const columns = mergeColumns(plan)
  const relation = compileRelation(set, columns.filter(isField), ALL_TIME, '')
  const repeatsIn = hasStamps(set) ? hullOf(set.dirtySpans) : null
  const task = { sources, relation, columns, repeatsIn }
  const merged = isFew(plan, columns)
    ? await mergeFewRows(context, duckdb, task, seriesTable)
    : await mergeManyRows(context, duckdb, task)
  if (merged === null) return null
  const [first] = plan
  const { maxSequence, copyOrder } = plan[plan.length - 1]
  const { place, written } = merged
  const rowCount = plan.reduce((sum, file) => sum + file.rowCount, 0)
  assert(written.rowCount <= rowCount, 'a merge makes no rows')
  const mayLose = set.dirtySpans.length > 0 || sources.some(({ hidden }) => hidden.length > 0)
  assert(mayLose || written.rowCount === rowCount, 'a merge without duplicates and deletes keeps every row')
  return {
    id: place.id,
    table: first.table,
    path: place.path,
    bucketStartNs: first.bucketStartNs,
    level: Math.max(...plan.map(({ level }) => level)) + 1,
    minSequence: plan[0].minSequence,
    maxSequence,
    ...(copyOrder !== undefined && { copyOrder }),
    origin: first.origin,
    late: lateSpan(plan, olderFiles),
    columns: merged.columns,
    ...written,
  }
}

interface MergeTask {
  readonly sources: readonly FileSource[]
  /** SQL of the remaining rows, each point once, without tags. */
  readonly relation: string
  readonly columns: readonly FileColumn[]
  readonly repeatsIn: TimeSpan | null
}

interface MergedFile extends FewRowsFile {
  readonly columns: readonly FileColumn[]
}

function isFew(plan: CompactionPlan, columns: readonly FileColumn[]): boolean {
  const rowCount = plan.reduce((sum, file) => sum + file.rowCount, 0)
  const byteCount = plan.reduce((sum, file) => sum + file.byteCount, 0)
  return rowCount <= fewRowsMax(columns.filter(isField).length, byteCount / rowCount)
}

/** Takes the tags from the series in memory. */
async function mergeFewRows(
  context: WriteContext,
  duckdb: Duckdb,
  task: MergeTask,
  seriesTable: SeriesTable,
): Promise<MergedFile | null> {
  const { sources, relation, columns } = task
  const fields = columns.filter(isField)
  const names = fields.map((_, i) => `, f${i}`).join('')
  const stamp = fields.findIndex(isStampField)
  const order = stamp < 0 ? '' : `, f${stamp}`
  const sql = `SELECT _series, "time"${names} FROM (${relation}) ORDER BY _series, "time"${order}`
  const types = ['unsigned' as const, 'time' as const, ...fields.map(({ type }) => type)]
  const pieces: ColumnPiece[] = []
  let rowCount = 0
  for await (const chunk of duckdb.stream(sql, [], types, null)) {
    pieces.push({ columns: chunk.columns, from: 0, to: chunk.rowCount })
    rowCount += chunk.rowCount
  }
  if (rowCount === 0) return null
  const [ids, times, ...values] = types.map((_, i) => concatColumns(pieces, i, rowCount))
  const series = Array.from(ids.values as BigUint64Array, (id) => seriesTable.findId(id))
  // The tags come from the files if the registry has lost a series, or if a series was dropped and freed during the merge.
  if (series.includes(-1)) return await mergeManyRows(context, duckdb, task)
  const rows = toFileRows(series, times.values as BigInt64Array, fields, values, seriesTable)
  const [{ file }] = sources
  return { ...(await writeFewRows(context, file.table, file.bucketStartNs, rows)), columns: rows.columns }
}

async function mergeManyRows(
  context: WriteContext,
  duckdb: Duckdb,
  { sources, relation, columns, repeatsIn }: MergeTask,
): Promise<MergedFile | null> {
  const dictionaryTable = context.nextTableName()
  await duckdb.run(`CREATE TABLE ${dictionaryTable} AS ${dictionaryQuery(sources, columns)}`)
  try {
    const [{ file }] = sources
    const place = context.nextFile(file.table, file.bucketStartNs)
    const notes = { table: file.table, origin: context.origin }
    const measured = await measureRows(duckdb, sources, dictionaryTable)
    const content = { relation, dictionaryTable, columns, notes, repeatsIn, ...measured }
    const written = await writeParquetFile(duckdb, context.newFiles, content, place.absolute)
    return written === null ? null : { place, written, columns }
  } finally {
    await duckdb.dropTable(dictionaryTable)
  }
}

function isField({ kind }: FileColumn): boolean {
  return kind === 'field'
}

/** `bytesPerRow` comes from the footers: the size before compression, with repeated strings counted once. */
async function measureRows(
  duckdb: Duckdb,
  sources: readonly FileSource[],
  dictionaryTable: string,
): Promise<Pick<ParquetRows, 'rowCountMax' | 'bytesPerRow' | 'hasManySeries'>> {
  const paths = pathListSql(sources.map(({ path }) => path))
  const sql =
    `SELECT sum(total_uncompressed_size)::${SQL_TYPE.integer}, (SELECT count(*) FROM ${dictionaryTable}) ` +
    `FROM parquet_metadata(${paths})`
  const rowCount = sources.reduce((sum, { file }) => sum + file.rowCount, 0)
  for await (const { columns } of duckdb.stream(sql, [], ['integer', 'integer'], null)) {
    const [byteCount, seriesCount] = columns.map(({ values }) => Number(values[0]))
    const isManySeries = hasManySeries(rowCount, seriesCount)
    return { rowCountMax: rowCount, bytesPerRow: byteCount / rowCount, hasManySeries: isManySeries }
  }
  assert(false, 'an aggregate has a row')
}

/** Every tag and field of the inputs. A field has one type in a shard group; of several, the file would keep each. */
function mergeColumns(plan: CompactionPlan): FileColumn[] {
  const tags = new Set<string>()
  const fields = new Map<string, FileColumn>()
  for (const { columns } of plan) {
    for (const column of columns) {
      if (column.kind === 'tag') tags.add(column.name)
      else fields.set(`${column.type} ${column.name}`, column)
    }
  }
  return nameColumns([...tags].sort(), [...fields.values()])
}

function dictionaryQuery(sources: readonly FileSource[], columns: readonly FileColumn[]): string {
  const tags = columns.filter(({ kind }) => kind === 'tag')
  const perFile = sources.map(({ file, path }) => {
    const picks = tags.map(({ name }, i) => {
      const column = file.columns.find((candidate) => candidate.kind === 'tag' && candidate.name === name)
      return `, ${column === undefined ? 'NULL::VARCHAR' : `any_value(${quoteIdentifier(column.column)})`} AS t${i}`
    })
    return `SELECT _series${picks.join('')} FROM ${readParquetSql([path])} GROUP BY _series`
  })
  const values = tags.map((_, i) => `, any_value(t${i}) AS t${i}`).join('')
  const names = tags.map((_, i) => `, t${i}`).join('')
  return (
    `SELECT (row_number() OVER (ORDER BY _series) - 1)::BIGINT AS idx, _series${names} ` +
    `FROM (SELECT _series${values} FROM (${perFile.join(' UNION ALL ')}) GROUP BY _series)`
  )
}

/** The times at which rows of the new file may repeat points of older files. Points that the new file itself repeats are in `repeats`. */
function lateSpan(plan: CompactionPlan, olderFiles: readonly FileEntry[]): FileEntry['late'] {
  const spans = plan.map(({ late }) => late).filter((late) => late !== null)
  const late = unionSpans(spans).filter((span) => olderFiles.some((older) => spansOverlap(older, span)))
  const hull = hullOf(late)
  return hull && clipSpan(hull, ALL_TIME)
}
