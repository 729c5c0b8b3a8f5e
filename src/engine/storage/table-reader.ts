/**
 * Reads stored rows from memtables and files together: pins the sources, plans the read, and runs the plan. A read sees every
 * row that was stored before it began. The block reader verifies each file that it opens. Reads by SQL verify all files first.
 */

import { HyperbyteError } from '../domain/errors.js'
import { type TableName, tableKey } from '../domain/table-name.js'
import type { TimeRange } from '../domain/time-range.js'
import type { EndSignal } from '../domain/work/ending.js'
import { rowGroupRowsOf } from '../parquet/write-parquet-file.js'
import type { TableFacts } from '../query/catalog.js'
import { throwIfEnded } from '../query/pace.js'
import type { AggregateRequest, GroupAggregates, GroupRows, OnPlan, Scanner, ScanRequest } from '../query/scan.js'
import type { FileEntry } from '../registry/file-entry.js'
import { aggregateEnds } from './blocks/aggregate-ends.js'
import { aggregateInKernel } from './blocks/aggregate-in-kernel.js'
import { locateSeries } from './blocks/locate-series.js'
import { scanBlocks, scanFirstRows } from './blocks/scan-blocks.js'
import { scanPeaks } from './blocks/scan-peaks.js'
import type { BlockContext } from './blocks/series-reader.js'
import { findVisibleSeries, hasVisibleRows } from './blocks/visible-series.js'
import { estimateBlocks, weighStrings } from './plan/estimate-blocks.js'
import {
  isWorthAggregating,
  needsFooters,
  needsPlaces,
  planAggregate,
  planScan,
  type ReadFacts,
  type ReadPlan,
} from './plan/plan-read.js'
import { type GroupSurvey, type MemoryFacts, surveyGroups, surveySources } from './plan/read-facts.js'
import type { ReadLimits } from './plan/read-limits.js'
import { EMPTY_SOURCE_SET, type FileSource, type Source, type SourceSet, selectSources } from './source-set.js'
import { aggregateBySql } from './sql/aggregate-by-sql.js'
import type { RelationField } from './sql/compile-field.js'
import { digestRows } from './sql/digest-rows.js'
import { findDisorder } from './sql/find-disorder.js'
import { type OpenRelation, openRelation, type RelationRequest } from './sql/open-relation.js'
import { scanInParts } from './sql/scan-in-parts.js'
import type { SelectionContext } from './sql/series-selection.js'
import type { StorageParts } from './storage-parts.js'
import type { TableState } from './table-state.js'

/** A read whose sources are pinned. */
interface OpenRead {
  readonly set: SourceSet
  readonly groups: GroupSurvey
  readonly context: BlockContext
  readonly signal: EndSignal
  readonly onPlan: OnPlan | undefined
}

export class TableReader implements Scanner {
  readonly #parts: StorageParts

  constructor(parts: StorageParts) {
    this.#parts = parts
  }

  scan(request: ScanRequest, signal: EndSignal, onPlan?: OnPlan): AsyncGenerator<GroupRows> {
    return this.#read(request, null, signal, onPlan, (read) => this.#scan(request, read))
  }

  async aggregate(
    request: AggregateRequest,
    signal: EndSignal,
    onPlan?: OnPlan,
  ): Promise<AsyncIterable<GroupAggregates> | null> {
    if (request.groups.length === 0 || request.needsPointCount || request.window?.zoneOffset) return null
    const groups = await surveyGroups(request.groups, this.#pauseOf(signal))
    const facts = this.#factsOf(request, this.#select(request.table, request.range), groups)
    if (!isWorthAggregating(request, facts, this.#parts.options.readLimits)) return null
    return this.#read(request, groups, signal, onPlan, (read) => this.#aggregate(request, read))
  }

  /** Returns SQL for the rows of a table, for a user's statement. The caller must release it. */
  async openRelation(request: RelationRequest, signal: EndSignal): Promise<OpenRelation> {
    const sources = this.#open(request.table, request.range)
    await this.#parts.files.verify(filesOf(sources.set), signal).catch((error) => {
      sources.release()
      throw error
    })
    return await openRelation(this.#parts, sources, request, this.#pauseOf(signal))
  }

  /** Counts what a scan of the table reads: whole files and memtables that overlap the range. */
  sourceCounts(name: TableName, range: TimeRange): Omit<TableFacts, 'shardGroupCount'> {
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
    const { set, release } = this.#open(name, range)
    try {
      await this.#parts.files.verify(filesOf(set))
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
    await this.#parts.files.withAcquired(files, async () => {
      // Begins with the newest file, because it has the series that are still written to.
      for (const source of sources.reverse()) {
        if (found.size === candidates.size) break
        await findVisibleSeries(this.#parts.fileReader, this.#parts.options.duckdb, source, candidates, found)
      }
    })
    return found
  }

  /** Whether the table's files of a shard group have any row left. */
  async hasRowsInFiles(name: TableName, bucketStartNs: bigint): Promise<boolean> {
    const table = this.#parts.tables.get(tableKey(name))
    const files = table?.files.filter((file) => file.bucketStartNs === bucketStartNs) ?? []
    if (table === undefined || files.length === 0) return false
    const { fileReader, options } = this.#parts
    return await this.#parts.files.withAcquired(files, async () => {
      for (const file of files)
        if (await hasVisibleRows(fileReader, options.duckdb, this.#fileSource(table, file))) return true
      return false
    })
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
    const { files, options } = this.#parts
    return await files
      .withRehashed([file], () => findDisorder(options.duckdb, file, files.pathOf(file)))
      .catch((error: Error) => error.message)
  }

  #fileOf(id: number): FileEntry | undefined {
    for (const { files } of this.#parts.tables.values()) {
      const file = files.find((each) => each.id === id)
      if (file !== undefined) return file
    }
    return undefined
  }

  /** `survey` is null unless the caller has surveyed the groups already. */
  async *#read<T>(
    request: ScanRequest,
    survey: GroupSurvey | null,
    signal: EndSignal,
    onPlan: OnPlan | undefined,
    run: (read: OpenRead) => AsyncIterable<T>,
  ): AsyncGenerator<T> {
    const { fileReader: reader, files, options } = this.#parts
    const { set, release } = this.#open(request.table, request.range)
    try {
      if (set.sources.length === 0 || request.groups.length === 0) return
      const pause = this.#pauseOf(signal)
      const seriesTable = options.seriesTableOf(request.table.database)
      const context = { reader, seriesTable, heldBytes: this.#heldBytes, pause, places: null }
      yield* run({ set, groups: survey ?? (await surveyGroups(request.groups, pause)), context, signal, onPlan })
    } catch (error) {
      throw await files.explain(filesOf(set), options.duckdb.explain(error))
    } finally {
      release()
    }
  }

  async *#scan(request: ScanRequest, read: OpenRead): AsyncGenerator<GroupRows> {
    const { set, groups, signal } = read
    const { queryMemory, readLimits, monotonicMs } = this.#parts.options
    const { plan, context } = await this.#plan(request, read, planScan)
    switch (plan.kind) {
      case 'first-rows':
        return yield* scanFirstRows(context, set, request)
      case 'peaks':
        return yield* scanPeaks(context, set, request, plan.peak)
      case 'blocks':
        return yield* scanBlocks(context, set, request, plan, queryMemory)
      case 'sql': {
        const parts = {
          seriesCount: this.#seriesCountOf(request),
          stringBytes: await weighStrings(context.reader, set, request.fields),
          partBytesMin: readLimits.sqlPartBytesMin,
          monotonicMs,
        }
        return yield* scanInParts({ ...parts, ...(await this.#stage(read)) }, set, request, groups, signal)
      }
    }
  }

  async *#aggregate(request: AggregateRequest, read: OpenRead): AsyncGenerator<GroupAggregates> {
    const { set, groups, signal } = read
    const { plan, context } = await this.#plan(request, read, planAggregate)
    switch (plan.kind) {
      case 'ends':
        return yield* aggregateEnds(context, set, request)
      case 'kernel':
        return yield* aggregateInKernel(context, set, request, plan.buckets)
      case 'sql-aggregate':
        return yield* aggregateBySql(
          await this.#stage(read),
          set,
          request,
          groups,
          this.#seriesCountOf(request),
          signal,
        )
    }
  }

  async #plan<R extends ScanRequest, P extends ReadPlan>(
    request: R,
    { set, groups, context, onPlan }: OpenRead,
    planRead: (request: R, facts: ReadFacts, limits: ReadLimits) => P,
  ): Promise<{ plan: P; context: BlockContext }> {
    const { readLimits } = this.#parts.options
    const facts = this.#factsOf(request, set, groups)
    let plan = planRead(request, facts, readLimits)
    if (needsPlaces(plan, facts, readLimits))
      context = { ...context, places: await locateSeries(context, set, request) }
    if (needsFooters(plan)) {
      const blocks = await estimateBlocks(context, set, request)
      plan = planRead(request, { groups, sources: facts.sources, memory: this.#memoryFacts(), blocks }, readLimits)
    }
    onPlan?.({ table: request.table, kind: plan.kind, reason: plan.reason })
    return { plan, context }
  }

  #factsOf(request: ScanRequest, set: SourceSet, groups: GroupSurvey): ReadFacts {
    const share = Math.min(1, groups.seriesCount / Math.max(1, this.#seriesCountOf(request)))
    return { groups, sources: surveySources(set, request, share), memory: this.#memoryFacts(), blocks: null }
  }

  #memoryFacts(): MemoryFacts {
    const { duckdb, queryMemory } = this.#parts.options
    return {
      cacheBytes: this.#parts.fileReader.scanByteCountMax,
      heldBytes: this.#heldBytes,
      // The other half stays for the operators, which have no other way.
      freeBytes: queryMemory.byteCountMax / 2 - queryMemory.heldBytes,
      sqlBytes: duckdb.memoryBytesMax,
      sqlThreadCount: duckdb.threadCount,
    }
  }

  get #heldBytes(): number {
    return 2 * this.#parts.fileReader.scanByteCountMax
  }

  #seriesCountOf({ table }: ScanRequest): number {
    return this.#parts.options.seriesCountOf(table.database, table.measurement)
  }

  /** Verifies the files, and copies memtable rows to DuckDB. Only reads by SQL need this. */
  async #stage({ set, signal, context: { seriesTable, pause } }: OpenRead): Promise<SelectionContext> {
    await this.#parts.files.verify(filesOf(set), signal)
    for (const source of set.sources) if (source.kind === 'memtable') await source.staged.stage(source.rowCount)
    const { options, nextTableName } = this.#parts
    return { duckdb: options.duckdb, seriesTable, nextTableName, pause }
  }

  /** Returns the sources of a table, pinned. */
  #open(name: TableName, range: TimeRange): { set: SourceSet; release: () => void } {
    const set = this.#select(name, range)
    const unpinMemtables = this.#parts.generations.pin(set.sources.filter((source) => source.kind === 'memtable'))
    const unpinFiles = this.#parts.files.pin(filesOf(set))
    const release = (): void => {
      unpinFiles()
      unpinMemtables()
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
    return { kind: 'file', file, path: this.#parts.files.pathOf(file), hidden: table.hiddenIn(file.id) }
  }

  #pauseOf(signal: EndSignal): () => Promise<void> {
    return async () => {
      await this.#parts.pause()
      throwIfEnded(signal)
    }
  }
}

function filesOf({ sources }: SourceSet): FileEntry[] {
  return sources.filter((source) => source.kind === 'file').map(({ file }) => file)
}
