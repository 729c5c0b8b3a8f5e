/**
 * Merges some files of one shard group. The new file has each of their points once, or in a cluster once for each stamp, without
 * the rows that deletes have hidden. The caller has compared the inputs with their SHA-256. Where no point can be repeated or hidden, the row count of
 * the new file must be the sum of theirs.
 */

import type { CompactionPlan } from '../../compaction/plan-compaction.js'
import { assert } from '../../domain/errors.js'
import { ALL_TIME } from '../../domain/time-range.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { pathListSql, readParquetSql } from '../../duckdb/literal-path.js'
import { quoteIdentifier } from '../../duckdb/quote-sql.js'
import { SQL_TYPE } from '../../duckdb/sql-type.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { nameColumns } from '../../parquet/name-columns.js'
import { hasManySeries, type ParquetRows, writeParquetFile } from '../../parquet/write-parquet-file.js'
import type { FileColumn, FileEntry } from '../../registry/file-entry.js'
import type { FileReader } from '../blocks/file-reader.js'
import { type FileSource, hasStamps, isRanked, type SourceSet, selectSources } from '../source-set.js'
import { compileRelation } from '../sql/compile-relation.js'
import { clipSpan, hullOf, spansOverlap, unionSpans } from '../time-span.js'
import type { WriteContext } from './files-writer.js'
import { readFileRows } from './read-file-rows.js'
import { type PlacedFile, writeRows } from './write-rows.js'

/** A merge of up to so many values needs no DuckDB, which takes more than 20 ms for any file. */
export const FEW_VALUES_MAX = 400_000
/** The cost of a column besides its values, counted in values. */
const VALUES_PER_COLUMN = 50
/** Before compression. */
const FEW_BYTES_MAX = 16 * 2 ** 20

export interface MergeInputs {
  readonly plan: CompactionPlan
  readonly sourceOf: (file: FileEntry) => FileSource
  /** Older files of the table that are not merged. */
  readonly olderFiles: readonly FileEntry[]
  readonly reader: FileReader
  readonly seriesTable: SeriesTable
}

/** Returns null when no row remains. */
export async function mergeFiles(context: WriteContext, inputs: MergeInputs): Promise<FileEntry | null> {
  const { plan, sourceOf, olderFiles } = inputs
  const sources = plan.map(sourceOf)
  const set = selectSources(sources, ALL_TIME)
  const merged = await mergeRows(context, inputs, set)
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

async function mergeRows(
  context: WriteContext,
  { plan, reader, seriesTable }: MergeInputs,
  set: SourceSet,
): Promise<PlacedFile | null> {
  const columns = mergeColumns(plan)
  const fields = columns.filter(isField)
  const hasOneTypeEach = new Set(fields.map(({ name }) => name)).size === fields.length
  // DuckDB compares the stamps, and overwrites a value in the columns of all its types.
  if (!isRanked(set) && hasOneTypeEach && (await isFew(context, plan, fields.length, reader))) {
    const [{ table, bucketStartNs }] = plan
    const read = await readFileRows(reader, set.sources as FileSource[], seriesTable, context.pause)
    // Otherwise the tags have to come from the files.
    if (read !== null) {
      const [file = null] = await writeRows(context, {
        table,
        hidden: [],
        shardGroups: [{ startNs: bucketStartNs, endNs: ALL_TIME.endNs }],
        ...read,
      })
      return file
    }
  }
  return await context.withDuckdb((duckdb) => mergeManyRows(context, duckdb, set, columns))
}

async function isFew(
  context: WriteContext,
  plan: CompactionPlan,
  fieldCount: number,
  reader: FileReader,
): Promise<boolean> {
  const rowCount = plan.reduce((sum, file) => sum + file.rowCount, 0)
  if ((rowCount + VALUES_PER_COLUMN) * (fieldCount + 2) > context.fewValuesMax) return false
  let byteCount = 0
  for (const file of plan) byteCount += (await reader.layout(file)).unpackedByteCount
  return byteCount <= FEW_BYTES_MAX
}

async function mergeManyRows(
  context: WriteContext,
  duckdb: Duckdb,
  set: SourceSet,
  columns: readonly FileColumn[],
): Promise<PlacedFile | null> {
  const sources = set.sources as FileSource[]
  const relation = compileRelation(set, columns.filter(isField), ALL_TIME, '')
  const repeatsIn = hasStamps(set) ? hullOf(set.dirtySpans) : null
  const dictionaryTable = context.nextTableName()
  await duckdb.run(`CREATE TABLE ${dictionaryTable} AS ${dictionaryQuery(sources, columns)}`)
  try {
    const [{ file }] = sources
    const place = context.nextFile(file.table, file.bucketStartNs)
    const notes = { table: file.table, origin: context.origin }
    const measured = await measureRows(duckdb, sources, dictionaryTable)
    const content = {
      relation,
      dictionaryTable,
      columns,
      notes,
      repeatsIn,
      compression: context.compression,
      ...measured,
    }
    const written = await writeParquetFile(duckdb, context.newFiles, content, place.absolute)
    return written === null ? null : { bucketStartNs: file.bucketStartNs, place, written, columns }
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
