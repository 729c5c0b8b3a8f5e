/**
 * DuckDB checks the range of a float before it rounds it, so 32767.6 becomes the SMALLINT -32768. A cast to an integer of up to 32 bits
 * therefore goes through BIGINT, whose range ends where floats have no fraction.
 */

import type { SqlParameter } from '../domain/sql-values.js'
import type { CastType, Expression } from './parse-sql.js'
import type { TokenEditor } from './token-editor.js'

const NARROW = 'U?(?:TINYINT|SMALLINT|INTEGER)'
const NARROW_ID = new RegExp(`^${NARROW}$`)
/** All names that DuckDB has for these types. */
const NARROW_NAME = new RegExp(`^("?)(?:${NARROW}|int(?:1|2|4|16|32|egral)?|uint(?:8|16|32)|short|signed)\\1$`, 'i')
/** In the name of a column: the end of an added cast. */
const ADDED_END = ` AS BIGINT(?:\\[\\])*\\)(?= AS ${NARROW}\\b)| AS (STRUCT|MAP)\\((?:(?! AS ).)*\\)(?= AS \\1\\()`
/** In the name of a column: the end of the cast that interpolation.ts adds, if the cast is the operand of `fill`. */
const DOUBLE_END = ' AS "DOUBLE")'
/** In the name of a column: quoted text, an opening parenthesis, the end of an added cast, or another closing parenthesis. */
const NAME_PART = new RegExp(`'[^']*'|"[^"]*"|(?:TRY_)?CAST\\(|\\(|${ADDED_END}|(?: AS "DOUBLE")?\\)`, 'g')

export function isNarrowId(id: string): boolean {
  return NARROW_ID.test(id)
}

export function isNarrowName(word: string): boolean {
  return NARROW_NAME.test(word)
}

/** Throws `SqlError`. */
export function widenCast(editor: TokenEditor, cast: Expression, parameters: readonly SqlParameter[]): void {
  const { id, brackets } = innermostOf(cast.cast_type!)
  const hasMembers = id === 'STRUCT' || id === 'MAP'
  if (!(hasMembers || isNarrowId(id)) || !mayBeFloat(cast.child!, parameters)) return
  editor.requireOffsets()
  const at = editor.indexOf(cast)
  const word = editor.word(at)
  if (!['::', 'cast', 'try_cast'].includes(word)) return
  let asAt = word === '::' ? at : editor.partnerOf(at + 1)
  while (asAt > at && editor.word(asAt) !== 'as') asAt--
  const wide = hasMembers ? widenMembers(editor, asAt + 1) : 'BIGINT'
  if (wide === null) return
  if (word === '::') editor.replace(at, `::${wide}${brackets}::`)
  else {
    editor.replace(at, `${word}(${word}`)
    editor.replace(asAt, `AS ${wide}${brackets}) AS`)
  }
}

/** DuckDB names a column after its expression. Returns the name that it has without the added casts. */
export function withoutWideCasts(name: string): string {
  const open: RegExpMatchArray[] = []
  const added: RegExpMatchArray[] = []
  for (const part of name.matchAll(NAME_PART)) {
    if (part[0].endsWith('(')) open.push(part)
    const start = part[0].endsWith(')') ? open.pop() : undefined
    if (start === undefined) continue
    if (part[0] === DOUBLE_END ? name.endsWith('fill(', start.index) : part[0] !== ')') added.push(start, part)
  }
  let rest = ''
  let from = 0
  for (const { 0: text, index = 0 } of added.sort((a, b) => a.index! - b.index!)) {
    rest += name.slice(from, index)
    from = index + text.length
  }
  return rest + name.slice(from)
}

/** The type of the items of a list, with a pair of brackets for each of its levels. */
function innermostOf({ id, type_info: info }: CastType, brackets = ''): { id: string; brackets: string } {
  return info?.child_type === undefined || id === 'MAP'
    ? { id, brackets }
    : innermostOf(info.child_type, `${brackets}[]`)
}

/** Returns the STRUCT or MAP at `from` with BIGINT for its narrow members; null if it has none. forced-casts.ts checks a UNION. */
function widenMembers(editor: TokenEditor, from: number): string | null {
  const texts: string[] = []
  let isChanged = false
  let unionEnd = -1
  for (let at = from; at <= editor.partnerOf(from + 1); at++) {
    if (editor.word(at) === 'union') unionEnd = Math.max(unionEnd, editor.partnerOf(at + 1))
    // The name of a member is followed by its type.
    const isType = [',', ')', '[', 'array'].includes(editor.word(at + 1))
    const isNarrow = at > unionEnd && isType && isNarrowName(editor.word(at))
    isChanged ||= isNarrow
    texts.push(isNarrow ? 'BIGINT' : editor.text(at))
  }
  return isChanged ? texts.join(' ') : null
}

/** A cast gives its type to a parameter that has none, and reads a BIT by its own width. A long numeric is bound as a float. */
function mayBeFloat(operand: Expression, parameters: readonly SqlParameter[]): boolean {
  if (operand.class === 'CONSTANT') return operand.value?.type.id === 'DOUBLE'
  if (operand.class === 'PARAMETER')
    return /^(float|numeric)/.test(parameters[Number(operand.identifier) - 1]?.type ?? '')
  return operand.cast_type?.id !== 'BIT'
}
