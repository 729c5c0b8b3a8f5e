/**
 * A list of numbers below 2^24, run-length encoded in a string. A string takes less memory than a typed array, and can be a key of a
 * map: equal lists have equal strings. A run of consecutive numbers takes two UTF-16 code units:
 *
 *   | first number, 24 bits | length - 1, 8 bits |
 */

export type NumberRuns = string

const RUN_LENGTH_MAX = 256

export class RunsWriter {
  readonly #units: number[] = []
  #from = 0
  #to = 0

  /** Appends the numbers `[from, to)`. */
  add(from: number, to = from + 1): void {
    if (from !== this.#to) {
      this.#endRun()
      this.#from = from
    }
    this.#to = to
  }

  finish(): NumberRuns {
    this.#endRun()
    const bytes = Buffer.allocUnsafe(2 * this.#units.length)
    for (let i = 0; i < this.#units.length; i++) bytes.writeUInt16LE(this.#units[i], 2 * i)
    return bytes.toString('utf16le')
  }

  #endRun(): void {
    for (let first = this.#from; first < this.#to; first += RUN_LENGTH_MAX) {
      this.#units.push(first >>> 8, ((first & 0xff) << 8) | (Math.min(RUN_LENGTH_MAX, this.#to - first) - 1))
    }
  }
}

export function encodeRuns(numbers: Iterable<number>): NumberRuns {
  const writer = new RunsWriter()
  for (const number of numbers) writer.add(number)
  return writer.finish()
}

export function forEachRun(runs: NumberRuns, visit: (from: number, to: number) => void): void {
  for (let run = 0; run < runs.length / 2; run++) visit(startOf(runs, run), endOf(runs, run))
}

/** Returns the items at these indexes. */
export function pickRuns<T>(runs: NumberRuns, items: readonly T[]): T[] {
  const picked: T[] = []
  forEachRun(runs, (from, to) => {
    for (let i = from; i < to; i++) picked.push(items[i])
  })
  return picked
}

/** The list must be ascending. */
export function hasNumber(runs: NumberRuns, number: number): boolean {
  for (let low = 0, high = runs.length >>> 1; low < high;) {
    const middle = (low + high) >>> 1
    if (number < startOf(runs, middle)) high = middle
    else if (number < endOf(runs, middle)) return true
    else low = middle + 1
  }
  return false
}

/** Merges two ascending lists that have no number in common. */
export function withNumbers(runs: NumberRuns, added: Uint32Array): NumberRuns {
  const writer = new RunsWriter()
  let i = 0
  forEachRun(runs, (from, to) => {
    while (i < added.length && added[i] < from) writer.add(added[i++])
    writer.add(from, to)
  })
  while (i < added.length) writer.add(added[i++])
  return writer.finish()
}

function startOf(runs: NumberRuns, run: number): number {
  return (runs.charCodeAt(2 * run) << 8) | (runs.charCodeAt(2 * run + 1) >>> 8)
}

function endOf(runs: NumberRuns, run: number): number {
  return startOf(runs, run) + (runs.charCodeAt(2 * run + 1) & 0xff) + 1
}
