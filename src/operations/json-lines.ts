/** A journal with one JSON value on each line. A crash can cut off the last line, and its work is then done again. Bigints are stored as strings. */

import { appendFileSync, existsSync, readFileSync, truncateSync } from 'node:fs'

/** A missing file has no lines. `parse` throws for a damaged line, or skips it. */
export function readJsonLines<T>(path: string, parse: (line: string) => T[] = parseOrSkip): T[] {
  const lines = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : []
  return lines.filter((line) => line !== '').flatMap((line) => parse(line))
}

/** Reads a journal to continue it: creates the file, or removes a last line that was cut off. */
export function openJsonLines<T>(path: string, parse?: (line: string) => T[]): T[] {
  appendFileSync(path, '')
  truncateSync(path, readFileSync(path).lastIndexOf(0x0a) + 1)
  return readJsonLines(path, parse)
}

export function printJsonLines(values: readonly unknown[]): string {
  const replace = (_key: string, value: unknown) => (typeof value === 'bigint' ? String(value) : value)
  return values.map((value) => `${JSON.stringify(value, replace)}\n`).join('')
}

function parseOrSkip<T>(line: string): T[] {
  try {
    return [JSON.parse(line)]
  } catch {
    return []
  }
}
