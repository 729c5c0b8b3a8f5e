/**
 * Writes a table of a frozen memtable to Parquet files with DuckDB, one file for each shard group. DuckDB gets the rows in a
 * temporary table, sorts them and adds their tags. This is cheaper than `write-few-rows.ts` for large files.
 */

import { groupBy } from '../../domain/collections/group-by.js'
import { isStampField } from '../../domain/stamp-field.js'
import type { TimeRange } from '../../domain/time-range.js'
import { VECTOR_ROWS } from '../../duckdb/column-appender.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { timeLiteral } from '../../duckdb/quote-sql.js'
import type { MemtableField } from '../../memtable/memtable-table.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'
import { nameColumns } from '../../parquet/name-columns.js'
import { tagKeysOf } from '../../parquet/tag-columns.js'
import { hasManySeries, writeParquetFile } from '../../parquet/write-parquet-file.js'
import { sortBySeriesId, writeSeriesDictionary } from '../../parquet/write-series-dictionary.js'
import type { FileEntry } from '../../registry/file-entry.js'
import { selectSources } from '../source-set.js'
import { compileHiddenRows } from '../sql/compile-hidden.js'
import { compileRelation } from '../sql/compile-relation.js'
import { StagedTable } from '../sql/staged-table.js'
import type { WriteContext } from './files-writer.js'
import { type FlushTask, newFileEntry } from './flush-task.js'

/** `shardGroups` have rows. A shard group whose rows are all hidden gets no file. */
export async function flushManyRows(
  context: WriteContext,
  duckdb: Duckdb,
  task: FlushTask,
  shardGroups: readonly TimeRange[],
): Promise<FileEntry[]> {
  const { rows, seriesTable } = task
  const staged = new StagedTable(context.nextTableName(), duckdb, rows, seriesTable, context.pause)
  const arrived = rows.series()
  const isManySeries = hasManySeries(rows.rowCount, arrived.length)
  const series = isManySeries ? arrived : sortBySeriesId(arrived, seriesTable)
  const tagKeys = await allTagKeys(series, seriesTable, context.pause)
  const dictionaryTable = context.nextTableName()
  const bytesPerRow = rows.byteCount / rows.rowCount
  const files: FileEntry[] = []
  await writeSeriesDictionary(duckdb, dictionaryTable, series, tagKeys, seriesTable, context.pause)
  try {
    await staged.stage(rows.rowCount)
    for (const shardGroup of shardGroups) {
      const hasStamps = rows.fields.some(isStampField)
      const all = (hasStamps ? stampedRelation : shardGroupRelation)(task, staged, shardGroup)
      const { relation, fields } = await withOwnTypes(duckdb, all, rows.fields)
      const columns = nameColumns(tagKeys, fields)
      const repeatsIn = hasStamps ? rows.duplicates : null
      const place = context.nextFile(task.table, shardGroup.startNs)
      const notes = { table: task.table, origin: context.origin }
      const shape = { rowCountMax: rows.rowCount, hasManySeries: isManySeries, bytesPerRow }
      const content = {
        relation,
        dictionaryTable,
        columns,
        notes,
        repeatsIn,
        compression: context.compression,
        isHurried: context.isFlushBehind(),
        ...shape,
      }
      const written = await writeParquetFile(duckdb, context.newFiles, content, place.absolute)
      if (written !== null) files.push(newFileEntry(task, shardGroup, place, columns, written))
    }
    return files
  } finally {
    await duckdb.dropTable(dictionaryTable)
    await staged.drop()
  }
}

/** A memtable may have a field in the types of several shard groups. Leaves out those in which the relation has no value. */
async function withOwnTypes(duckdb: Duckdb, relation: string, fields: readonly MemtableField[]) {
  const byName = groupBy([...fields.keys()], (i) => fields[i].name)
  const mixed = [...byName.values()].filter(({ length }) => length > 1).flat()
  if (mixed.length === 0) return { relation, fields }
  const sql = `SELECT ${mixed.map((i) => `count(f${i})`).join(', ')} FROM (${relation})`
  let empty = new Set<number>()
  for await (const { columns } of duckdb.stream(
    sql,
    [],
    mixed.map(() => 'integer'),
    null,
  )) {
    empty = new Set(mixed.filter((_, k) => columns[k].values[0] === 0n))
  }
  const kept = [...fields.keys()].filter((i) => !empty.has(i))
  if (kept.length === 0) return { relation, fields }
  return {
    relation: `SELECT _series, "time"${kept.map((i, k) => `, r.f${i} AS f${k}`).join('')} FROM (${relation}) AS r`,
    fields: kept.map((i) => fields[i]),
  }
}

/** The rows of the shard group, in a cluster: a point has one for each stamp. */
function stampedRelation({ rows, hidden }: FlushTask, staged: StagedTable, shardGroup: TimeRange): string {
  const { rowCount, fields } = rows
  const set = selectSources([{ kind: 'memtable', rows, staged, rowCount, fields, hidden }], shardGroup)
  return compileRelation(set, fields, shardGroup, '')
}

/** The rows of the shard group, each point once. */
function shardGroupRelation(task: FlushTask, { name }: StagedTable, shardGroup: TimeRange): string {
  const { rows, hidden } = task
  const predicates = rows.span === null ? [] : compileHiddenRows(hidden, rows.span)
  const { startNs, endNs } = shardGroup
  if (rows.span !== null && rows.span.minNs < startNs) predicates.push(`"time" >= ${timeLiteral(startNs)}`)
  if (rows.span !== null && rows.span.maxNs >= endNs) predicates.push(`"time" < ${timeLiteral(endNs)}`)
  const where = predicates.length === 0 ? '' : ` WHERE ${predicates.join(' AND ')}`
  const hasDuplicates = rows.duplicates !== null
  const fields = rows.fields.map((_, i) => (hasDuplicates ? `, arg_max(c${i}, rowid) AS f${i}` : `, c${i} AS f${i}`))
  const grouping = hasDuplicates ? ' GROUP BY _series, "time"' : ''
  return `SELECT _series, "time"${fields.join('')} FROM ${name}${where}${grouping}`
}

async function allTagKeys(
  series: readonly number[],
  seriesTable: SeriesTable,
  pause: () => Promise<void>,
): Promise<string[]> {
  const keys = new Set<string>()
  for (let from = 0; from < series.length; from += VECTOR_ROWS) {
    for (const key of tagKeysOf(series.slice(from, from + VECTOR_ROWS), seriesTable)) keys.add(key)
    await pause()
  }
  return [...keys].sort()
}
