/**
 * Reads stored rows from memtables and files together. A read sees every row that was stored before it began. What it
 * uses is pinned until it ends.
 */

import { HyperbyteError } from '../domain/errors.js'
import { type TableName, tableKey } from '../domain/table-name.js'
import type { TimeRange } from '../domain/time-range.js'
import type { EndSignal } from '../domain/work/ending.js'
import { rowGroupRowsOf } from '../parquet/write-parquet-file.js'
import { throwIfEnded } from '../query/pace.js'
import type { AggregateRequest, GroupAggregates, GroupRows, Scanner, ScanRequest } from '../query/scan.js'
import type { FileEntry } from '../registry/file-entry.js'
import { asksForEnds, openEnds } from './blocks/aggregate-ends.js'
import { openNarrowAggregate, planBuckets } from './blocks/aggregate-narrow.js'
import { openNarrowScan } from './blocks/scan-narrow.js'
import { openPeakScan } from './blocks/scan-peaks.js'
import type { NarrowContext } from './blocks/series-reader.js'
import { findVisibleSeries, hasVisibleRows } from './blocks/visible-series.js'
import { estimateRows, shareOf } from './plan/estimate-read.js'
import { type GroupSurvey, surveyGroups } from './plan/survey-groups.js'
import { weighTexts } from './plan/weigh-texts.js'
import { EMPTY_SOURCE_SET, type FileSource, type Source, type SourceSet, selectSources } from './source-set.js'
import { aggregateBySql, fitsMemory, isPushable } from './sql/aggregate-by-sql.js'
import type { RelationField } from './sql/compile-field.js'
import { digestRows } from './sql/digest-rows.js'
import { findDisorder } from './sql/find-disorder.js'
import type { SqlScanContext } from './sql/scan-by-sql.js'
import { scanInParts } from './sql/scan-in-parts.js'
import type { StorageParts } from './storage-parts.js'
import type { TableState } from './table-state.js'

export interface SourceCounts {
  readonly memoryRowCount: number
  readonly fileCount: number
  readonly fileRowCount: number
  readonly rowGroupCount: number
  readonly fileByteCount: number
}

export class TableReader implements Scanner {
  readonly #parts: StorageParts

  constructor(parts: StorageParts) {
    this.#parts = parts
  }

  async *scan(request: ScanRequest, signal: EndSignal): AsyncGenerator<GroupRows> {
    const { set, release } = await this.#open(request.table, request.range)
    try {
      if (set.sources.length === 0 || request.groups.length === 0) return
      const { database } = request.table
      const context = this.#narrowContext(request.table, signal)
      const survey = await surveyGroups(request.groups, context.pause)
      const narrow =
        (await openPeakScan(context, set, request, survey)) ?? (await openNarrowScan(context, set, request, survey))
      if (narrow !== null) return yield* narrow
      await stageSources(set)
      const { scanPartBytesMin: partBytesMin, monotonicMs } = this.#parts.options
      const sql = {
        seriesCount: context.seriesCount,
        textBytes: (await weighTexts(context.reader, set, request.fields)).rowBytes,
        partBytesMin,
        monotonicMs,
        ...this.#scanContext(database, signal),
      }
      yield* scanInParts(sql, set, request, survey, signal)
    } catch (error) {
      throw await this.#parts.files.explain(filesOf(set), this.#parts.options.duckdb.explain(error))
    } finally {
      release()
    }
  }

  async aggregate(request: AggregateRequest, signal: EndSignal): Promise<AsyncIterable<GroupAggregates> | null> {
    if (request.groups.length === 0) return null
    const survey = await surveyGroups(request.groups, this.#pauseOf(signal))
    if (!isPushable(request, survey)) return null
    const set = this.#select(request.table, request.range)
    const needsSql = !asksForEnds(request, survey) && planBuckets(set, request, survey) === null
    // For few rows, returning them costs less than planning SQL.
    if (needsSql) {
      const context = this.#narrowContext(request.table, signal)
      const rowCount = estimateRows(set.sources, request.range) * shareOf(survey, context)
      if (rowCount < context.rowCountMax || !fitsMemory(request, rowCount, this.#parts.options.duckdb)) return null
    }
    return this.#aggregate(request, survey, signal)
  }

  /** Counts what a scan of the table reads: whole files and memtables that overlap the range. */
  sourceCounts(name: TableName, range: TimeRange): SourceCounts {
    const counts = { memoryRowCount: 0, fileCount: 0, fileRowCount: 0, rowGroupCount: 0, fileByteCount: 0 }
    for (const source of this.#select(name, range).sources) {
      if (source.kind === 'memtable') counts.memoryRowCount += source.rowCount
      else {
        counts.fileCount++
        counts.fileRowCount += source.file.rowCount
        counts.rowGroupCount += Math.ceil(source.file.rowCount / rowGroupRowsOf(source.file.rowCount))
        counts.fileByteCount += source.file.byteCount
      }
    }
    return counts
  }

  /** See `digestRows`. Leaves out rows in memory. */
  async digest(
    name: TableName,
    range: TimeRange,
    fields: readonly RelationField[],
    pause: () => Promise<void>,
  ): Promise<string> {
    const { set, release } = await this.#open(name, range)
    try {
      const files = set.sources.filter(({ kind }) => kind === 'file')
      return await digestRows(this.#parts.options.writer, selectSources(files, range), fields, range, pause)
    } finally {
      release()
    }
  }

  /** Returns the table's files that overlap the range, oldest first. */
  filesIn(name: TableName, range: TimeRange): FileEntry[] {
    return filesOf(this.#select(name, range))
  }

  /** Returns those of `candidates` that still have rows in the table's files. */
  async seriesInFiles(name: TableName, candidates: ReadonlySet<bigint>): Promise<Set<bigint>> {
    const table = this.#parts.tables.get(tableKey(name))
    const found = new Set<bigint>()
    if (table === undefined || candidates.size === 0) return found
    const { files } = table
    const sources = files.map((file) => this.#fileSource(table, file))
    const unpin = this.#parts.files.pin(files)
    try {
      await this.#parts.files.verify(files)
      // Begins with the newest file, because it has the series that are still written to.
      for (const source of sources.reverse()) {
        if (found.size === candidates.size) break
        await findVisibleSeries(this.#parts.fileReader, this.#parts.options.duckdb, source, candidates, found)
      }
    } finally {
      unpin()
    }
    return found
  }

  /** Whether the table's files of a shard group have any row left. */
  async hasRowsInFiles(name: TableName, bucketStartNs: bigint): Promise<boolean> {
    const table = this.#parts.tables.get(tableKey(name))
    const files = table?.files.filter((file) => file.bucketStartNs === bucketStartNs) ?? []
    if (table === undefined || files.length === 0) return false
    const unpin = this.#parts.files.pin(files)
    try {
      await this.#parts.files.verify(files)
      for (const file of files) {
        if (await hasVisibleRows(this.#parts.fileReader, this.#parts.options.duckdb, this.#fileSource(table, file)))
          return true
      }
      return false
    } finally {
      unpin()
    }
  }

  /** Whether memory has any row of the table in the range. */
  hasRowsInMemory(name: TableName, range: TimeRange): boolean {
    const seriesTable = this.#parts.options.seriesTableOf(name.database)
    return this.#parts.generations.hasRows(tableKey(name), range, (series) => seriesTable.idOf(series))
  }

  /**
   * Returns a function that tells whether a series has rows of one of the tables in memory. It is valid until rows are
   * written or flushed.
   */
  seriesInMemory(names: readonly TableName[]): (series: number, seriesId: bigint) => boolean {
    const finders = names.map((name) => this.#parts.generations.seriesFinder(tableKey(name)))
    return (series, seriesId) => finders.some((find) => find(series, seriesId))
  }

  /**
   * Reads a whole file, whatever is known about it. Returns null when it has the bytes that were written and its rows
   * are in order, else a sentence about the fault. Throws `invalid` for a file that is not registered.
   */
  async checkFile(id: number): Promise<string | null> {
    const file = this.#fileOf(id)
    if (file === undefined) throw new HyperbyteError('invalid', `there is no file ${id}`)
    const unpin = this.#parts.files.pin([file])
    try {
      await this.#parts.files.readAndVerify(file)
      return await findDisorder(this.#parts.options.duckdb, file, this.#parts.files.absolute(file))
    } catch (error) {
      return (error as Error).message
    } finally {
      unpin()
    }
  }

  #fileOf(id: number): FileEntry | undefined {
    for (const { files } of this.#parts.tables.values()) {
      const file = files.find((each) => each.id === id)
      if (file !== undefined) return file
    }
    return undefined
  }

  async *#aggregate(
    request: AggregateRequest,
    survey: GroupSurvey,
    signal: EndSignal,
  ): AsyncGenerator<GroupAggregates> {
    const { set, release } = await this.#open(request.table, request.range)
    try {
      if (set.sources.length === 0) return
      const { database } = request.table
      const context = this.#narrowContext(request.table, signal)
      const narrow = asksForEnds(request, survey)
        ? await openEnds(context, set, request, survey)
        : await openNarrowAggregate(context, set, request, survey)
      if (narrow !== null) return yield* narrow
      await stageSources(set)
      yield* aggregateBySql(this.#scanContext(database, signal), set, request, survey, context.seriesCount, signal)
    } catch (error) {
      throw await this.#parts.files.explain(filesOf(set), this.#parts.options.duckdb.explain(error))
    } finally {
      release()
    }
  }

  /** Returns the sources of a table, pinned and checked. Throws `corrupt` for a damaged file. */
  async #open(name: TableName, range: TimeRange): Promise<{ set: SourceSet; release: () => void }> {
    const set = this.#select(name, range)
    const files = filesOf(set)
    const memtables = set.sources.filter((source) => source.kind === 'memtable')
    const unpinFiles = this.#parts.files.pin(files)
    const unpinMemtables = this.#parts.generations.pin(memtables)
    const release = (): void => {
      unpinFiles()
      unpinMemtables()
    }
    try {
      await this.#parts.files.verify(files)
    } catch (error) {
      release()
      throw error
    }
    return { set, release }
  }

  #select(name: TableName, range: TimeRange): SourceSet {
    const table = this.#parts.tables.get(tableKey(name))
    if (table === undefined) return EMPTY_SOURCE_SET
    const sources: Source[] = []
    for (const file of table.files) {
      if (file.maxNs >= range.startNs && file.minNs < range.endNs) sources.push(this.#fileSource(table, file))
    }
    return selectSources(sources.concat(this.#parts.generations.sourcesOf(table)), range)
  }

  #fileSource(table: TableState, file: FileEntry): FileSource {
    return { kind: 'file', file, path: this.#parts.files.absolute(file), hidden: table.hiddenIn(file.id) }
  }

  #pauseOf(signal: EndSignal): () => Promise<void> {
    return async () => {
      await this.#parts.pause()
      throwIfEnded(signal)
    }
  }

  #narrowContext({ database, measurement }: TableName, signal: EndSignal): NarrowContext {
    const { fileReader, options } = this.#parts
    return {
      reader: fileReader,
      seriesTable: options.seriesTableOf(database),
      seriesCount: options.seriesCountOf(database, measurement),
      rowCountMax: options.narrowRowCountMax,
      sqlThreadBytesMax: options.duckdb.memoryBytesMax / options.duckdb.threadCount,
      pause: this.#pauseOf(signal),
    }
  }

  #scanContext(database: string, signal: EndSignal): SqlScanContext {
    return {
      duckdb: this.#parts.options.duckdb,
      seriesTable: this.#parts.options.seriesTableOf(database),
      nextTableName: this.#parts.nextTableName,
      pause: this.#pauseOf(signal),
      memory: this.#parts.options.queryMemory,
    }
  }
}

function filesOf({ sources }: SourceSet): FileEntry[] {
  return sources.filter((source) => source.kind === 'file').map(({ file }) => file)
}

/** Copies memtable rows to DuckDB. Only queries that run there need this. */
async function stageSources({ sources }: SourceSet): Promise<void> {
  for (const source of sources) if (source.kind === 'memtable') await source.staged.stage(source.rowCount)
}
