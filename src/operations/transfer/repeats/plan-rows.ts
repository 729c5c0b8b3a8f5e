/**
 * A series holds one value of a field at each time, so a row with the series and time of another row replaces it. This
 * file looks at all files of an import together before anything is written, and decides which rows are left out or moved.
 *
 * The first reading finds the series that may have a time twice. Only when there are some, a second reading sorts their rows.
 */

import { type PointColumns, requireProcessor } from '../../../engine/client.ts'
import type { ProgressSink } from '../../progress.ts'
import { TableFault } from '../table/cell.ts'
import type { DamagedFiles } from '../table/damaged-files.ts'
import type { PointDestination, ReadingWishes } from '../table/open-tables.ts'
import type { PointTable, RowBatch } from '../table/point-table.ts'
import { type KeyName, type KeyTimeRange, keyNameOf, keysOf, readExisting, widen } from './existing-keys.ts'
import { findEarlierStrays, type Stray, twoDevices } from './interleaving.ts'
import { Losses } from './losses.ts'
import { RowFates } from './row-fates.ts'
import { RowSorter, type SortedRow, TARGET } from './row-sorter.ts'
import { ImportedSeriesSpans, isInDoubt } from './series-spans.ts'
import { StoredValues } from './stored-values.ts'
import { readHashes, ValueHashes } from './value-hashes.ts'

export interface RepeatWishes {
  /** `check`: stop when a value would be lost. */
  readonly duplicates: 'check' | 'keep' | 'last'
  /** The column of `--skip-existing`; '' = none. */
  readonly keyColumn: string
  /** The rows of a file may lie between other points of their series. */
  readonly mayInterleave?: boolean
}

export interface PlanRowsOptions extends RepeatWishes {
  readonly reading: ReadingWishes
  readonly place: PointDestination | null
  readonly damaged: DamagedFiles
  readonly progress: ProgressSink
  readonly signal: AbortSignal
}

interface Planning extends PlanRowsOptions {
  /** Whether other points between the rows of this file stop the import. */
  readonly isChecked: (file: number) => boolean
  /** The questions about a change of clocks. They wait for the one about tags, whose answer may settle them. */
  readonly clockFaults: TableFault[]
  /** Those of earlier files. They wait for the comparison, which shows whether the files write anything new. */
  strays: readonly Stray[]
}

/** Throws `TableFault` when rows would replace each other, change a stored value, or mix with those of another device. */
export async function planRows(tables: readonly PointTable[], wishes: PlanRowsOptions): Promise<RowFates> {
  const { duplicates, keyColumn, mayInterleave, reading, place, signal } = wishes
  // With these flags, the user says that the files overlap.
  const mayOverlap = mayInterleave || duplicates === 'last' || keyColumn !== ''
  const isChecked = (file: number): boolean => !mayOverlap && !tables[file].columns.areSeriesStated
  const options: Planning = { ...wishes, isChecked, clockFaults: [], strays: [] }
  const keepsAll = duplicates === 'keep'
  const stored =
    duplicates !== 'last' && place !== null
      ? await StoredValues.open(tables, { place, signal, keepsAll, isChecked })
      : null
  const areWrittenAsRead = !keepsAll && keyColumn === '' && reading.dedupColumn === ''
  const fates = await planRepeats(tables, options, areWrittenAsRead ? stored : null)
  if (options.clockFaults.length > 0) throw options.clockFaults[0]
  if (stored !== null && !areWrittenAsRead) {
    await readAll(tables, options, (batch, file, row) =>
      stored.add(fates.apply(batch, { file, row }), file, fates.movedRows(batch, { file, row })),
    )
  }
  const storedStray = await stored?.finish()
  const isNew = (file: number | string): boolean => stored?.newFiles.has(file as number) ?? true
  const stray = options.strays.find(({ file, other }) => isNew(file) || isNew(other)) ?? storedStray
  if (stray !== undefined) throw twoDevices(stray, tables, reading)
  return fates
}

/** `stored` gets the rows of the first reading. */
async function planRepeats(
  tables: readonly PointTable[],
  options: Planning,
  stored: StoredValues | null,
): Promise<RowFates> {
  const { duplicates, keyColumn, reading, place, signal, progress, isChecked, clockFaults } = options
  const key = keyColumn === '' ? null : keyNameOf(tables, keyColumn)
  const isRanked = reading.dedupColumn !== ''
  if (duplicates === 'last' && key === null && !isRanked) {
    // A doubt about the repeated hour has to stop the import before it writes.
    const local = tables.filter(({ columns }) => columns.hasNamedZone)
    await readAll(local, options, () => {})
    return new RowFates([])
  }
  const spans = new ImportedSeriesSpans()
  const ranges = new Map<string, KeyTimeRange>()
  if (key === null) {
    await readAll(tables, options, async (batch, file) => {
      spans.add(batch, file)
      if (duplicates === 'keep') widen(ranges, batch)
      await stored?.add(batch, file)
    })
    await warnOfOverlap(ranges, spans, options)
  }
  const overlapping = spans.doubtOverlaps(isChecked)
  if (key === null && !spans.hasDoubt) return new RowFates([])
  const instead =
    key === null && !isRanked
      ? 'sort them by time, or add --duplicates last to keep the last row of a repeated time'
      : 'leave out --skip-existing and --dedup-column, or run it on another machine, with --host'
  requireProcessor('an import that has to sort its rows', instead)
  using sorter = await RowSorter.open(reading.tempDir)
  const hashes = new ValueHashes()
  const losses = new Losses(tables, reading)
  const sorting = { sorter, spans, hashes, key }
  const rowCounts = await readAll(tables, options, (batch, file, first) => {
    if (duplicates === 'check') losses.watch(batch)
    if (key?.isTag && batch.rowCount > 0) widen(ranges, batch)
    addRows(sorting, batch, file, first)
  })
  const rowCount = rowCounts.reduce((sum, count) => sum + count, 0)
  const fates = new RowFates(rowCounts)
  if (key !== null && place !== null) {
    for (const measurement of new Set(tables.flatMap((table) => table.measurements))) {
      for await (const points of readExisting(place, measurement, key, signal)) addRows(sorting, points, TARGET, 0)
    }
    for (const [measurement, { firstNs, lastNs }] of ranges) {
      // `--duplicates keep` has moved a row by less than the number of rows.
      const range = { firstNs, lastNs: lastNs + BigInt(rowCount) }
      for await (const points of readExisting(place, measurement, key, signal, { range, isWhole: true }))
        addRows(sorting, points, TARGET, 0)
    }
    await refusePartlyStored(sorter, tables, options)
  }
  if (key !== null) await sorter.each('known', signal, (row) => fates.leaveOut(row))
  if (isRanked) await sorter.each('ranked', signal, supersede(fates))
  if (duplicates === 'keep') await spreadOut(sorter, fates, signal)
  if (duplicates === 'check') {
    await sorter.each(
      'repeated',
      signal,
      watchOverwrites(fates, (...overwrite) => losses.add(...overwrite)),
    )
    const warning = losses.judge(rowCount - fates.leftOutCount, hashes.names, clockFaults[0])
    if (warning !== null) progress.warn(warning)
  }
  if (overlapping.size > 0 && clockFaults.length === 0)
    options.strays = await findEarlierStrays(
      (visit) => sorter.each('all', signal, visit),
      overlapping,
      rowCounts,
      isChecked,
    )
  return fates
}

/** After an interrupted import, `--skip-existing` would skip the rest of the rows that share a value. */
async function refusePartlyStored(
  sorter: RowSorter,
  tables: readonly PointTable[],
  { duplicates, keyColumn }: RepeatWishes,
): Promise<void> {
  const found = await sorter.findPartlyStored(duplicates === 'keep')
  if (found === null) return
  const [measurement, value] = JSON.parse(found.key)
  throw new TableFault(
    `${tables[found.file].path}: ${measurement} has only some of the rows whose ${keyColumn} is ${value}, and --skip-existing would skip the others; ` +
      'delete the stored ones, or import this file without that flag',
  )
}

/** `--duplicates keep` knows only the rows of the files, so it cannot tell a second run from a new, equal row. */
async function warnOfOverlap(
  ranges: ReadonlyMap<string, KeyTimeRange>,
  spans: ImportedSeriesSpans,
  { place, signal, progress }: PlanRowsOptions,
): Promise<void> {
  if (place === null) return
  for (const [measurement, range] of ranges) {
    for await (const points of readExisting(place, measurement, { name: '', isTag: true }, signal, { range })) {
      if (!spans.of(points).some(({ rowCount }) => rowCount > 0)) continue
      progress.warn(
        `${measurement} already has points in the series and time range of this import, and --duplicates keep treats an equal row as already imported; --skip-existing COLUMN tells them apart, given a column that identifies a row`,
      )
      break
    }
  }
}

/** Resolves with the number of rows of each table. `first`: the index of the batch's first row in its table. */
async function readAll(
  tables: readonly PointTable[],
  { damaged, signal, progress, clockFaults }: Planning,
  visit: (batch: RowBatch, file: number, first: number) => void | Promise<void>,
): Promise<number[]> {
  const rowCounts = tables.map(() => 0)
  let done = 0
  for (const [file, table] of tables.entries()) {
    using _reading = table
    for await (const batch of damaged.readUntilDamage(table.path, readUntilDoubt(table, signal, clockFaults))) {
      await visit(batch, file, rowCounts[file])
      rowCounts[file] += batch.rowCount
      done += batch.rowCount
      progress.update({ phase: 'check', done, total: null, unit: 'rows', details: [] })
    }
  }
  return rowCounts
}

async function* readUntilDoubt(table: PointTable, signal: AbortSignal, faults: TableFault[]): AsyncGenerator<RowBatch> {
  try {
    yield* table.read(signal, () => {})
  } catch (error) {
    if (!(error instanceof TableFault)) throw error
    faults.push(error)
  }
}

interface Sorting {
  readonly sorter: RowSorter
  readonly spans: ImportedSeriesSpans
  readonly hashes: ValueHashes
  /** With a key all rows are sorted, else only those in doubt. */
  readonly key: KeyName | null
}

function addRows(
  { sorter, spans, hashes, key }: Sorting,
  batch: PointColumns & Partial<RowBatch>,
  file: number,
  first: number,
): void {
  const { rowCount, seriesOfRow, timestamps, fieldName = '', ranks } = batch
  const spanOf = spans.of(batch)
  const hashesOf = hashes.of(batch.fields)
  const keyOf = key === null ? null : keysOf(batch, key)
  for (let at = 0; at < rowCount; at++) {
    const span = spanOf[seriesOfRow?.[at] ?? 0]
    const ns = timestamps[at]
    if (keyOf === null && !isInDoubt(span, ns)) continue
    const row = { file, row: first + at, series: span.id, ns, fieldName, hashes: hashesOf(at) }
    sorter.add(row, ranks?.[at] ?? null, keyOf?.(at) ?? null)
  }
}

function isSamePoint(a: SortedRow | null, b: SortedRow): boolean {
  return a !== null && a.series === b.series && a.ns === b.ns
}

/**
 * `--dedup-column`: a visitor for rows with the best first. In one file the best row stays alone. The row of another file
 * stays when it has a field that the better rows lack.
 */
function supersede(fates: RowFates): (row: SortedRow) => void {
  let previous: SortedRow | null = null
  const parts = new Set<string>()
  const fields = new Set<number>()
  return (row) => {
    if (!isSamePoint(previous, row)) for (const set of [parts, fields]) set.clear()
    previous = row
    const part = `${row.file} ${row.fieldName}`
    const own = [...readHashes(row.hashes).keys()]
    if (parts.has(part) || (parts.size > 0 && own.every((field) => fields.has(field)))) fates.leaveOut(row)
    else for (const field of own) fields.add(field)
    parts.add(part)
  }
}

/**
 * A visitor that tells of each row that writes a field of an earlier row again, and which fields it changes. Rows with
 * other fields only complete the point. Of a point in the target only the key is known, so any row replaces it.
 */
function watchOverwrites(
  fates: RowFates,
  tell: (row: SortedRow, changed: readonly number[], isOtherFile: boolean) => void,
  isMoving = false,
) {
  let previous: SortedRow | null = null
  let isInTarget = false
  const point = new Map<number, number>()
  return (row: SortedRow): void => {
    if (fates.isLeftOut(row)) return
    if (!isSamePoint(previous, row)) {
      point.clear()
      isInTarget = false
    }
    const isOtherFile = previous?.file !== row.file
    previous = row
    const own = readHashes(row.hashes)
    const again = [...own.keys()].filter((field) => isInTarget || point.has(field))
    if (row.file === TARGET) isInTarget = true
    else if (again.length > 0) {
      tell(
        row,
        again.filter((field) => point.get(field) !== own.get(field)),
        isOtherFile,
      )
      if (isMoving) return
    }
    for (const [field, hash] of own) point.set(field, hash)
  }
}

/** `--duplicates keep`: moves each row that would replace another to the next nanosecond that its series has free. */
async function spreadOut(sorter: RowSorter, fates: RowFates, signal: AbortSignal): Promise<void> {
  let waiting: Pick<SortedRow, 'file' | 'row' | 'ns'>[] = []
  let placedCount = 0
  let series = -1
  let freeNs = 0n
  const placeBefore = (endNs: bigint | null): void => {
    while (placedCount < waiting.length && (endNs === null || freeNs < endNs)) {
      const row = waiting[placedCount++]
      fates.move(row, Number(freeNs++ - row.ns))
    }
    if (placedCount === waiting.length) [waiting, placedCount] = [[], 0]
  }
  const watch = watchOverwrites(fates, ({ file, row, ns }) => waiting.push({ file, row, ns }), true)
  await sorter.each('all', signal, (row) => {
    if (fates.isLeftOut(row)) return
    placeBefore(row.series === series ? row.ns : null)
    series = row.series
    freeNs = row.ns + 1n
    watch(row)
  })
  placeBefore(null)
}
