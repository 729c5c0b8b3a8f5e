/** Imports CSV, JSON and Parquet files and sheets into a target, a few at a time. */

import { encodeLines } from '../../client/encode-line-protocol.js'
import type { Target } from '../../client/target.js'
import { ColumnWriter } from '../column-writer.js'
import type { ProgressSink } from '../progress.js'
import type { RateLimiter } from '../rate-limiter.js'
import { rejectRows } from '../reject-rows.js'
import type { RejectedLines } from '../rejected-lines.js'
import { runParallel } from '../run-parallel.js'
import type { ImportState } from './import-state.js'
import { DamagedFiles } from './table/damaged-files.js'
import { repeatedHoursOf } from './table/local-clock.js'
import { openTables, type ReadingWishes, type TableFile } from './table/open-tables.js'
import { OverwrittenRows } from './table/overwritten-rows.js'
import type { PointTable } from './table/point-table.js'
import { refuseLosses } from './table/refuse-losses.js'

export interface ImportTablesOptions {
  readonly files: readonly TableFile[]
  readonly reading: ReadingWishes
  /** null = only read and count. */
  readonly target: Target | null
  readonly database: string
  readonly retentionPolicy: string
  readonly isCompressed: boolean
  /** Files that are read at the same time. */
  readonly jobCount: number
  /** Limits the rows per second. */
  readonly limiter: RateLimiter | null
  readonly rejected: RejectedLines
  /** Called after each batch; throws to end the import. */
  readonly checkErrors: (rowCount: number) => void
  readonly state: ImportState
  readonly progress: ProgressSink
  readonly signal: AbortSignal
}

export interface TableTotals {
  /** Rows of all files, with the refused ones. */
  readonly rowCount: number
  /** Without the damaged ones. */
  readonly fileCount: number
  /** Files whose rows are missing, all or some. */
  readonly damagedFileCount: number
  readonly tables: readonly PointTable[]
  /** In a dry run: the first points as line protocol. */
  readonly firstLines: readonly string[]
}

const FIRST_LINES = 3

/** Throws `TableFault` before anything is written when a file is ambiguous and a flag has to decide. */
export async function importTables(options: ImportTablesOptions): Promise<TableTotals> {
  const { target, state, reading, signal, progress } = options
  const files = options.files.filter(({ path }) => !state.isDone(path))
  const damaged = new DamagedFiles(files.length, progress)
  const tables = await openTables(files, reading, target === null ? null : { ...options, target }, signal, damaged)
  sayRemarks(tables, progress)
  const tally = new Tally(options, tables)
  await runParallel(tables, options.jobCount, async (table) => {
    await importTable(table, tally, damaged, options)
    if (!damaged.paths.has(table.path)) state.finish(table.path)
  })
  if (reading.dedupColumn === '') tally.warnOfOverwritten(progress)
  const damagedFileCount = damaged.paths.size
  return {
    rowCount: tally.rowCount,
    fileCount: files.length - damagedFileCount,
    damagedFileCount,
    tables,
    firstLines: tally.firstLines,
  }
}

/** Says each remark once, whatever the number of files that it is about. */
function sayRemarks(tables: readonly PointTable[], progress: ProgressSink): void {
  const paths = new Map<string, string[]>()
  for (const { path, remarks } of tables) {
    for (const remark of new Set(remarks)) paths.set(remark, [...(paths.get(remark) ?? []), path])
  }
  for (const [remark, [first, ...more]] of paths) {
    progress.warn(`${first}${more.length === 0 ? '' : ` and ${more.length} more`}: ${remark}`)
  }
}

/** Adds up progress and warnings of all files. */
class Tally {
  rowCount = 0
  readonly firstLines: string[] = []
  readonly #options: ImportTablesOptions
  readonly #tables: readonly PointTable[]
  readonly #total: number | null
  readonly #overwritten: OverwrittenRows
  #openedCount = 0

  constructor(options: ImportTablesOptions, tables: readonly PointTable[]) {
    this.#options = options
    this.#tables = tables
    this.#overwritten = new OverwrittenRows(repeatedHoursOf(options.reading.time.zone))
    const counts = tables.map(({ rowCount }) => rowCount)
    this.#total = counts.includes(null) ? null : counts.reduce<number>((sum, count) => sum + count!, 0)
  }

  open(): void {
    this.#openedCount++
  }

  /** Throws when too many rows were refused. */
  add(rowCount: number): void {
    const { checkErrors, progress, rejected } = this.#options
    this.rowCount += rowCount
    checkErrors(this.rowCount)
    const fileCount = this.#tables.length
    const details = [
      ...(fileCount > 1 ? [{ name: 'file', value: `${this.#openedCount}/${fileCount}` }] : []),
      { name: 'rejected', value: rejected.count },
    ]
    progress.update({ phase: 'import', done: this.rowCount, total: this.#total, unit: 'rows', details })
  }

  watch(points: Parameters<OverwrittenRows['add']>[0]): void {
    this.#overwritten.add(points)
    if (this.#options.target !== null || this.firstLines.length >= FIRST_LINES) return
    this.firstLines.push(...encodeLines(points).lines.slice(0, FIRST_LINES - this.firstLines.length))
  }

  warnOfOverwritten(progress: ProgressSink): void {
    const { count, repeatedHourCount } = this.#overwritten
    if (count === 0) return
    const fates = this.#tables.flatMap((table) => table.measurements.flatMap((name) => table.describe(name)))
    const labels = fates.filter(({ isLabel }) => isLabel)
    const names = [...new Set(labels.map(({ column }) => column))].slice(0, 3)
    const advice =
      names.length === 0 || repeatedHourCount === count ? '' : `; --tags ${names.join(',')} may keep them apart`
    const cause =
      repeatedHourCount === 0
        ? ''
        : `; ${repeatedHourCount} of them ${repeatedHourCount === 1 ? 'is' : 'are'} in the hour that clocks show twice when summer ends: only times with an offset, such as +01:00, keep both`
    progress.warn(
      `${count} of ${this.rowCount} rows have the same series and time as another row, and only the last one of them is kept${cause}${advice}`,
    )
  }
}

/** False when the user has said what the columns mean. */
function areColumnsGuessed({ roles, dedupColumn }: ReadingWishes): boolean {
  const { maps, tags, timestampColumns } = roles
  return maps.length + tags.length + timestampColumns.length === 0 && dedupColumn === ''
}

async function importTable(
  table: PointTable,
  tally: Tally,
  damaged: DamagedFiles,
  options: ImportTablesOptions,
): Promise<void> {
  const { target, rejected, signal, limiter, progress } = options
  tally.open()
  let refusedCount = 0
  const refuse = (_line: number, text: string, reason: string): void => {
    refusedCount++
    rejected.addText(text, reason)
  }
  try {
    for (const name of table.absent) progress.warn(`${table.path} has no column ${name}`)
    const { rowsPerBatch } = options.reading
    const writer =
      target === null
        ? null
        : new ColumnWriter({
            ...options,
            target,
            ...(rowsPerBatch !== null && { rowsPerRequest: rowsPerBatch }),
            refusals: rejectRows({ ...options, target }),
          })
    let isChecked = !areColumnsGuessed(options.reading)
    for await (const columns of damaged.readUntilDamage(table.path, table.read(signal, refuse))) {
      if (!isChecked) refuseLosses(columns, table, repeatedHoursOf(options.reading.time.zone))
      isChecked = true
      await limiter?.take(columns.rowCount, signal)
      tally.watch(columns)
      await writer?.add(columns)
      tally.add(columns.rowCount)
    }
    await writer?.drain()
    await target?.flush()
    tally.add(refusedCount)
    for (const warning of table.warnings) progress.warn(`${table.path}: ${warning}`)
  } finally {
    table.close()
  }
}
