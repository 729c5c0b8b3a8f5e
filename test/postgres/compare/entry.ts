/**
 * The notation of the list of functions and operators. A line is the result type and a template: `int4 length({text})`.
 * `~` after the result type says that the value is inexact. `!` keeps the entry out of other expressions.
 * A hole is `{type}` for an exact expression, `{~type}` for any expression, `{.type}` for a column or literal,
 * `{@type}` for a column, `{'type}` for a literal, or the name of one of the `CHOICES`.
 */

export type EntryKind = 'scalar' | 'aggregate' | 'window' | 'set' | 'grouping'

export interface Entry {
  readonly kind: EntryKind
  readonly type: string
  readonly template: string
  readonly isInexact: boolean
  readonly isTopOnly: boolean
}

export const INTEGERS = ['int2', 'int4', 'int8']
export const FLOATS = ['float4', 'float8']
export const EXACTS = [...INTEGERS, 'numeric']
export const NUMBERS = [...EXACTS, ...FLOATS]
export const STAMPS = ['timestamp', 'timestamptz']
export const TYPES = ['bool', ...NUMBERS, 'text', 'date', 'time', ...STAMPS, 'interval']

/** Repeats the lines for each value, which replaces the placeholder. */
export function over(values: readonly string[], lines: string, placeholder = '§'): string {
  return values.map((value) => lines.replaceAll(placeholder, () => value)).join('\n')
}

export function parseEntries(kind: EntryKind, ...blocks: string[]): Entry[] {
  const lines = blocks.flatMap((block) => block.split('\n')).filter((line) => line.trim() !== '')
  return lines.map((line) => {
    const [, type, marks, template] = /^\s*([\w[\]]+)([~!]*) (.+)$/.exec(line)!
    return { kind, type, template, isInexact: marks.includes('~'), isTopOnly: marks.includes('!') }
  })
}
