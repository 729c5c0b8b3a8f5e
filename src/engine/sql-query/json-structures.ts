/**
 * Keeps `from_json` and its relatives from wrapping a number around, as narrow-casts.ts does for casts.
 *
 *   from_json(s, '{"a": "INTEGER"}')   →   (TRY_CAST(from_json(s, '{"a": "BIGINT"}') AS STRUCT("a" INTEGER)))
 *
 * forced-casts.ts refuses a structure with narrow types that this file leaves as it is.
 */

import { quoteIdentifier, quoteString } from '../duckdb/quote-sql.js'
import { foldCase } from './column-names.js'
import { isNarrowName } from './narrow-casts.js'
import type { Expression } from './parse-sql.js'
import type { TokenEditor } from './token-editor.js'

export const JSON_TRANSFORM = /^(?:from_json|json_transform)(_strict)?$/

/** In a structure: a key with its colon, a type, or a bracket. */
const PART = /("(?:[^"\\]|\\.)*")(\s*:)?|[{}[\]]/g
const TYPE_TEXT: Readonly<Record<string, string>> = { '{': 'STRUCT(', '}': ')', '[': '', ']': '[]' }
/** A type without members. */
const PLAIN_TYPE = /^(?!null$)[\w ]+(\(\d+(, ?\d+)?\))?(\[\d*\])*$/i

/** Throws `SqlError`. */
export function widenStructure(editor: TokenEditor, call: Expression): void {
  const [name, strict] = JSON_TRANSFORM.exec(foldCase(call.function_name ?? '')) ?? []
  const structure = name === undefined ? null : structureOf(call)
  if (structure === null || !mayBeNarrowStructure(call) || !hasPlainTypes(structure)) return
  editor.requireOffsets()
  const at = editor.indexOf(call)
  const endAt = editor.partnerOf(at + 1)
  const isPlainCall = editor.word(at) === name && editor.word(at - 1) !== '.'
  if (!isPlainCall || editor.indexOf(call.children!.at(-1)) !== endAt - 1) return
  const wide = structure.replace(PART, (part, quoted, colon) =>
    quoted && !colon ? part.replace(/\w+/, (word) => (isNarrowName(word) ? 'BIGINT' : word)) : part,
  )
  const type = structure.replace(PART, (part, quoted, colon) => {
    if (quoted === undefined) return TYPE_TEXT[part]
    return colon ? `${quoteIdentifier(JSON.parse(quoted))} ` : JSON.parse(quoted)
  })
  editor.replace(at, `(${strict ? 'CAST' : 'TRY_CAST'}(${name}`)
  editor.replace(endAt - 1, quoteString(wide))
  editor.replace(endAt, `) AS ${type}))`)
}

/** False if the structure of a call is a literal that names no narrow type. */
export function mayBeNarrowStructure(call: Expression): boolean {
  const structure = structureOf(call)
  return structure === null || structure.includes('\\') || structure.split(/\W+/).some(isNarrowName)
}

/** Null unless it is a literal. */
function structureOf({ children = [] }: Expression): string | null {
  const { value } = children.at(-1) ?? {}
  return value?.type.id === 'VARCHAR' && typeof value.value === 'string' ? value.value : null
}

/** Also false for a structure that DuckDB will refuse. */
function hasPlainTypes(structure: string): boolean {
  const isPlain = (value: unknown): boolean => {
    if (typeof value === 'string') return PLAIN_TYPE.test(value)
    if (Array.isArray(value)) return value.length === 1 && isPlain(value[0])
    const members = typeof value === 'object' && value !== null ? Object.entries(value) : []
    return members.length > 0 && members.every(([key, member]) => /^[^\0]+$/.test(key) && isPlain(member))
  }
  try {
    return isPlain(JSON.parse(structure))
  } catch {
    return false
  }
}
