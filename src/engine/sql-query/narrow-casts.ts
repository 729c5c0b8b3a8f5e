/**
 * DuckDB checks the range of a float before it rounds it, so 32767.6 becomes the SMALLINT -32768. A cast to an integer of up to 32 bits
 * therefore goes through BIGINT, whose range ends where floats have no fraction.
 */

import type { SqlParameter } from '../domain/sql-values.js'
import type { CastType, Expression } from './parse-sql.js'
import type { TokenEditor } from './token-editor.js'

const NARROW = 'U?(?:TINYINT|SMALLINT|INTEGER)'
const NARROW_ID = new RegExp(`^${NARROW}$`)
/** In the name of a column: quoted text, an opening parenthesis, the end of an added cast, or another closing parenthesis. */
const NAME_PART = new RegExp(
  `'[^']*'|"[^"]*"|(?:TRY_)?CAST\\(|\\(| AS BIGINT(?:\\[\\])*\\)(?= AS ${NARROW}\\b)|\\)`,
  'g',
)

/** Throws `SqlError`. */
export function widenCast(editor: TokenEditor, cast: Expression, parameters: readonly SqlParameter[]): void {
  const wide = wideTypeOf(cast.cast_type!)
  if (wide === null || !mayBeFloat(cast.child!, parameters)) return
  editor.requireOffsets()
  const at = editor.indexOf(cast)
  const word = editor.word(at)
  if (word === '::') editor.replace(at, `::${wide}::`)
  if (word !== 'cast' && word !== 'try_cast') return
  let asAt = editor.partnerOf(at + 1)
  while (asAt > at && editor.word(asAt) !== 'as') asAt--
  editor.replace(at, `${word}(${word}`)
  editor.replace(asAt, `AS ${wide}) AS`)
}

/** DuckDB names a column after its expression. Returns the name that it has without the added casts. */
export function withoutWideCasts(name: string): string {
  const open: RegExpMatchArray[] = []
  const added: RegExpMatchArray[] = []
  for (const part of name.matchAll(NAME_PART)) {
    if (part[0].endsWith('(')) open.push(part)
    const start = part[0].endsWith(')') ? open.pop() : undefined
    if (start !== undefined && part[0] !== ')') added.push(start, part)
  }
  let rest = ''
  let from = 0
  for (const { 0: text, index = 0 } of added.sort((a, b) => a.index! - b.index!)) {
    rest += name.slice(from, index)
    from = index + text.length
  }
  return rest + name.slice(from)
}

/** Null for a type that needs no other cast. */
function wideTypeOf({ id, type_info: info }: CastType): string | null {
  if (info?.child_type === undefined) return NARROW_ID.test(id) ? 'BIGINT' : null
  const item = id === 'MAP' ? null : wideTypeOf(info.child_type)
  return item && `${item}[]`
}

/** A cast gives its type to a parameter that has none, and reads a BIT by its own width. */
function mayBeFloat(operand: Expression, parameters: readonly SqlParameter[]): boolean {
  if (operand.class === 'CONSTANT') return operand.value?.type.id === 'DOUBLE'
  if (operand.class === 'PARAMETER') return /^float/.test(parameters[Number(operand.identifier) - 1]?.type ?? '')
  return operand.cast_type?.id !== 'BIT'
}
