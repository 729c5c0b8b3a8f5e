/**
 * Long work runs in steps: a generator yields null after at most a few milliseconds. Its caller then lets other work run, or
 * stops.
 */

/** Work with one result at the end. */
export type Steps<T> = Generator<null, T>

/** Work that yields results one after the other, and nulls between them. */
export type Pieces<T> = Generator<T | null, void>

/** Rows or points in one step. A multiple of 32, so that a slice of a bitmap is a view. */
export const PIECE_ROWS = 8192

/** About 2 ms of arithmetic or of text. */
const PIECE_VALUES = PIECE_ROWS * 32

/** Rows in one step when they have this many columns. */
export function pieceRows(columnCount: number): number {
  const rowCount = Math.floor(PIECE_VALUES / Math.max(1, columnCount) / 32) * 32
  return Math.min(PIECE_ROWS, Math.max(32, rowCount))
}

/** Runs all steps without a pause and returns the result. */
export function finish<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
  }
}

/** Runs all steps with a `pause` between them and returns the result. */
export async function finishWith<T>(steps: Steps<T>, pause: () => Promise<void>): Promise<T> {
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
    await pause()
  }
}

/** `columns.map(map)` for a map that goes through `rowCount` rows of a column. */
export function mapColumnsInSteps<T, R>(
  columns: readonly T[],
  rowCount: number,
  map: (column: T, index: number) => R,
): Steps<R[]> {
  return mapInSteps(columns, map, Math.ceil((PIECE_ROWS * 8) / Math.max(1, rowCount)))
}

const MAPPED_PER_STEP = 256

/** `list.map(map)` with `countPerStep` entries in a step. The default fits a map that takes microseconds. */
export function* mapInSteps<T, R>(
  list: readonly T[],
  map: (value: T, index: number) => R,
  countPerStep = MAPPED_PER_STEP,
): Steps<R[]> {
  const mapped: R[] = []
  for (let i = 0; i < list.length; i++) {
    mapped.push(map(list[i], i))
    if (i % countPerStep === countPerStep - 1) yield null
  }
  return mapped
}

const VISITED_PER_STEP = 8192

/** Calls `visit`, which takes less than a microsecond, for each entry. */
export function* eachInSteps(list: Uint32Array, visit: (value: number) => void): Steps<void> {
  for (let i = 0; i < list.length; i++) {
    if (i % VISITED_PER_STEP === VISITED_PER_STEP - 1) yield null
    visit(list[i])
  }
}
