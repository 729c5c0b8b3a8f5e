/**
 * The journal of a copy: a file with a JSON line for each event. For each table, it knows the time ranges that the present run has yet to
 * do, those that it is writing, and the slices that are done, with a checksum of what was copied. docs/internals/formats/copy-journal.md describes the lines.
 *
 * A line that a crash has cut off is dropped, and its slice is done again. The file is written anew when most of its lines are outdated.
 */

import { appendFileSync } from 'node:fs'
import { firstNotBelow, intersects, pushAll, replaceFileSync, type TimeRange } from '../../engine/client.ts'
import { openJsonLines, printJsonLines, readJsonLines } from '../json-lines.ts'
import type { Checksum } from '../rows/digest.ts'
import { clipRanges, subtractRanges } from '../rows/time-ranges.ts'
import { keyOfTable, type PolicyTable, type Slice } from './batch.ts'

/** Values that were copied together. Its time range is that from the first value to the last one. */
export interface Extent extends TimeRange {
  readonly rowCount: number
  /** Field values. */
  readonly pointCount: number
  /** Null if the values were copied without one. */
  readonly checksum: Checksum | null
  /** The user has confirmed that the target shall stay without these values. */
  readonly isDropped?: true
  /** A run may have written more values than the checksum has, and a user may have deleted them. */
  readonly isUncertain?: true
}

/** A run has begun to write here, and has not noted what has arrived. */
export interface BegunSlice extends Slice {
  /** The target's, before the first write. See `TargetTables.deleteMark`. */
  readonly deleteMark: string | null
}

export interface DoneSlice extends Slice {
  /** Ascending. The source had no values in the rest of the slice. */
  readonly extents: readonly Extent[]
  readonly rejectedCount: number
  /** See `OpenBatch`. Null if something was left out, so that the next run has to look at the slice again. */
  readonly version: string | null
  /** The name of the slice's file in a dump. */
  readonly file?: string
  /** What a step of the switch has found. */
  readonly result?: unknown
}

export interface SizedRange extends TimeRange {
  readonly size: number
}

/** The work of a run in one table. */
export interface DueTable extends PolicyTable {
  /** The size of the table, including the ranges that need no work. */
  readonly size: number
  /** Ascending. */
  readonly ranges: readonly SizedRange[]
}

type JournalEntry =
  | ({ readonly kind: 'done' } & DoneSlice)
  | ({ readonly kind: 'due' } & DueTable)
  | ({ readonly kind: 'begun' } & BegunSlice)
  /** The source's values shall replace the target's. */
  | ({ readonly kind: 'redo' } & Slice)
  /** Points up to this moment have been copied while following the source. */
  | { readonly kind: 'followed'; readonly untilMs: number }

export interface JournalTable extends PolicyTable {
  /** Ascending, and without overlaps. */
  readonly slices: DoneSlice[]
  /** Null until a run has planned its work. */
  due: { readonly size: number; readonly ranges: SizedRange[] } | null
  redo: TimeRange[]
  begun: BegunSlice[]
}

const OUTDATED_COUNT_MIN = 1000

export class Journal {
  readonly #path: string | null
  readonly #tables = new Map<string, JournalTable>()
  #lineCount = 0
  #compactedCount = 0
  /** Null until following has begun. */
  followedUntilMs: number | null = null

  private constructor(path: string | null, entries: readonly JournalEntry[]) {
    this.#path = path
    for (const entry of entries) this.#apply(entry)
  }

  static open(path: string): Journal {
    return new Journal(path, openJsonLines(path, decodeEntries))
  }

  /** Later changes stay in memory. Without a path, the journal is empty. */
  static read(path?: string): Journal {
    return new Journal(null, path === undefined ? [] : readJsonLines(path, decodeEntries))
  }

  /** Whether nothing has been copied yet. */
  get isEmpty(): boolean {
    return this.#tables.values().every(({ slices, begun }) => slices.length + begun.length === 0)
  }

  get isPlanned(): boolean {
    return this.#tables.values().some(({ due }) => due !== null)
  }

  /** Whether the last run has ended before its work. */
  get isInterrupted(): boolean {
    return this.#tables.values().some(({ due }) => due !== null && due.ranges.length > 0)
  }

  get slices(): DoneSlice[] {
    return [...this.#tables.values()].flatMap(({ slices }) => slices)
  }

  tableOf({ retentionPolicy, measurement }: PolicyTable): JournalTable {
    const key = keyOfTable({ retentionPolicy, measurement })
    return this.#tables.getOrInsertComputed(key, () => ({
      retentionPolicy,
      measurement,
      slices: [],
      due: null,
      redo: [],
      begun: [],
    }))
  }

  slicesIn(slice: Slice): DoneSlice[] {
    return overlapping(this.tableOf(slice).slices, slice)
  }

  extentsIn(slice: Slice): Extent[] {
    return this.slicesIn(slice).flatMap(({ extents }) => overlapping(extents, slice))
  }

  begunIn(slice: Slice): BegunSlice[] {
    return this.tableOf(slice).begun.filter((range) => intersects(range, slice))
  }

  isDue(slice: Slice): boolean {
    const { due, redo, begun } = this.tableOf(slice)
    return (
      overlapping(due?.ranges ?? [], slice).length > 0 || [...redo, ...begun].some((range) => intersects(range, slice))
    )
  }

  /** Each slice replaces what the journal had in its time, so it must not cut through an extent. */
  add(slices: readonly DoneSlice[]): void {
    this.#append(slices.map((slice) => ({ kind: 'done', ...slice })))
  }

  begin(slices: readonly BegunSlice[]): void {
    this.#append(slices.map((slice) => ({ kind: 'begun', ...slice })))
  }

  plan(tables: readonly DueTable[]): void {
    this.#append(tables.map((table) => ({ kind: 'due', ...table })))
  }

  redo(slices: readonly Slice[]): void {
    this.#append(slices.map((slice) => ({ kind: 'redo', ...slice })))
  }

  follow(untilMs: number): void {
    this.#append([{ kind: 'followed', untilMs }])
  }

  /** The entries are on disk when this returns. */
  #append(entries: readonly JournalEntry[]): void {
    if (this.#path !== null) appendFileSync(this.#path, printJsonLines(entries), { flush: true })
    for (const entry of entries) this.#apply(entry)
    if (this.#path === null || this.#lineCount < 2 * this.#compactedCount + OUTDATED_COUNT_MIN) return
    const present = this.#presentEntries()
    replaceFileSync(this.#path, printJsonLines(present))
    this.#lineCount = this.#compactedCount = present.length
  }

  #presentEntries(): JournalEntry[] {
    const { followedUntilMs: untilMs } = this
    const entries: JournalEntry[] = untilMs === null ? [] : [{ kind: 'followed', untilMs }]
    for (const { slices, due, redo, begun, ...name } of this.#tables.values()) {
      for (const slice of slices) entries.push({ kind: 'done', ...slice })
      for (const range of redo) entries.push({ kind: 'redo', ...name, ...range })
      for (const slice of begun) entries.push({ kind: 'begun', ...slice })
      if (due !== null) entries.push({ kind: 'due', ...name, ...due })
    }
    return entries
  }

  #apply(entry: JournalEntry): void {
    this.#lineCount++
    if (entry.kind === 'followed') {
      this.followedUntilMs = entry.untilMs
      return
    }
    const table = this.tableOf(entry)
    if (entry.kind === 'due') {
      table.due = { size: entry.size, ranges: [...entry.ranges] }
      // The rest of a redo has no points now. It must not overwrite those that come later.
      table.redo = table.redo.flatMap((range) => clipRanges(entry.ranges, range))
    } else if (entry.kind === 'redo') table.redo.push({ startNs: entry.startNs, endNs: entry.endNs })
    else if (entry.kind === 'begun') table.begun.push(entry)
    else {
      replaceSlices(table.slices, entry)
      table.due?.ranges.splice(...placeOf(table.due.ranges, entry))
      table.redo = subtractRanges(table.redo, [entry])
      table.begun = table.begun.flatMap((old) => subtractRanges([old], [entry]).map((rest) => ({ ...old, ...rest })))
    }
  }
}

function replaceSlices(slices: DoneSlice[], added: DoneSlice): void {
  const [at, count] = placeOf(slices, added)
  const kept = [added]
  for (const old of slices.slice(at, at + count)) {
    const rests = subtractRanges([old], [added])
    pushAll(
      kept,
      rests.map((rest) => ({ ...old, ...rest, extents: overlapping(old.extents, rest) })),
    )
  }
  slices.splice(at, count, ...kept.sort((a, b) => Number(a.startNs - b.startNs)))
}

function overlapping<T extends TimeRange>(ranges: readonly T[], range: TimeRange): T[] {
  const [at, count] = placeOf(ranges, range)
  return ranges.slice(at, at + count)
}

/** The index of the first of the ascending ranges that overlap `range`, and their number. */
function placeOf(ranges: readonly TimeRange[], range: TimeRange): [at: number, count: number] {
  const at = firstNotBelow((index) => ranges[index].endNs, 0, ranges.length, range.startNs + 1n)
  return [at, firstNotBelow((index) => ranges[index].startNs, at, ranges.length, range.endNs) - at]
}

/** A damaged line is an error, because it may have been a `redo`. */
function decodeEntries(line: string): JournalEntry[] {
  const entry = JSON.parse(line, (key, value) => (key === 'startNs' || key === 'endNs' ? BigInt(value) : value))
  // 0.9.0 has written counts in place of extents, and a `pass` for all measurements of a shard.
  if (entry.kind === 'pass')
    return entry.measurements.map((each: Counted & { name: string }) =>
      fromCounts({ ...entry, ...each, measurement: each.name }),
    )
  return [entry.kind === 'done' && entry.extents === undefined ? fromCounts(entry) : entry]
}

type Counted = Slice & Pick<DoneSlice, 'rejectedCount' | 'file'> & Pick<Extent, 'rowCount' | 'pointCount'>

function fromCounts(counted: Counted): JournalEntry {
  const { retentionPolicy, measurement, startNs, endNs, rowCount, pointCount, rejectedCount, file } = counted
  const extents = [{ startNs, endNs, rowCount, pointCount, checksum: null }]
  return { kind: 'done', retentionPolicy, measurement, startNs, endNs, extents, rejectedCount, version: null, file }
}
