/**
 * The statements of repairs. Their words are identifiers, and not keywords, so that they stay valid as names.
 *
 *   [EXPLAIN] REPAIR source action [WHERE …] [ON CONFLICT KEEP | REPLACE]
 */

import { FIELD_TYPE_PRECEDENCE } from '../domain/field-type.js'
import type { Assignment, ColumnName, ConflictRule, RepairAction, RepairStatement, Statement } from './ast.js'
import { integerOf } from './integer-literal.js'
import { parseExpr, parseVarRef } from './parse-expr.js'
import { parseCondition, parseMeasurement, parseTargetName } from './parse-select.js'
import { isWord } from './parse-view.js'
import type { TokenCursor } from './token-cursor.js'
import type { VarRef } from './walk-expr.js'

/** After REPAIR. */
export function parseRepair(cursor: TokenCursor, isPreview: boolean): RepairStatement {
  const source = parseMeasurement(cursor)
  const action = parseAction(cursor)
  const where = cursor.look()
  const condition = parseCondition(cursor)
  if (action.kind === 'cast' && condition !== null) {
    throw cursor.errorAt(where, 'CAST changes all values of a field, so it takes no WHERE')
  }
  return { kind: 'repair', isPreview, source, action, condition, onConflict: parseConflictRule(cursor) }
}

/** After DROP REPAIR. */
export function parseDropRepair(cursor: TokenCursor): Statement {
  return { kind: 'drop-repair', id: integerOf(cursor.expect('INTEGER', 'integer').literal) }
}

function parseAction(cursor: TokenCursor): RepairAction {
  const token = cursor.next()
  if (token.kind === 'DELETE') return { kind: 'delete' }
  if (token.kind === 'DROP') return { kind: 'drop', names: parseList(cursor, parseName) }
  if (token.kind === 'SET') return { kind: 'set', assignments: parseList(cursor, parseAssignment) }
  if (isWord(token, 'RENAME')) {
    const next = cursor.look()
    if (next.kind === 'TO') throw cursor.errorAt(next, 'RENAME is for a field or tag; MOVE TO renames a measurement')
    const from = parseName(cursor)
    cursor.expect('TO')
    return { kind: 'rename', from, to: parseName(cursor) }
  }
  if (isWord(token, 'CAST')) {
    const name = parseName(cursor)
    cursor.expect('AS')
    const word = cursor.next()
    const type = FIELD_TYPE_PRECEDENCE.find((each) => isWord(word, each.toUpperCase()))
    if (type === undefined) throw cursor.unexpected(word, FIELD_TYPE_PRECEDENCE)
    return { kind: 'cast', name, type }
  }
  if (!isWord(token, 'MOVE')) throw cursor.unexpected(token, ['DELETE', 'DROP', 'SET', 'RENAME', 'CAST', 'MOVE'])
  cursor.expect('TO')
  return { kind: 'move', target: parseTargetName(cursor) }
}

function parseList<T>(cursor: TokenCursor, parseItem: (cursor: TokenCursor) => T): T[] {
  const items = [parseItem(cursor)]
  while (cursor.accept(',')) items.push(parseItem(cursor))
  return items
}

function parseAssignment(cursor: TokenCursor): Assignment {
  const target = parseName(cursor)
  cursor.expect('=')
  return { target, value: parseExpr(cursor) }
}

function parseName(cursor: TokenCursor): ColumnName {
  const start = cursor.look()
  const { name, type } = parseVarRef(cursor) as VarRef
  if (type === null || type === 'field' || type === 'tag') return { kind: 'varref', name, type }
  throw cursor.errorAt(start, `found ::${type}, expected ::field or ::tag`)
}

function parseConflictRule(cursor: TokenCursor): ConflictRule | null {
  if (!cursor.accept('ON')) return null
  const word = cursor.next()
  if (!isWord(word, 'CONFLICT')) throw cursor.unexpected(word, ['CONFLICT'])
  const rule = cursor.next()
  if (isWord(rule, 'KEEP')) return 'KEEP'
  if (isWord(rule, 'REPLACE')) return 'REPLACE'
  throw cursor.unexpected(rule, ['KEEP', 'REPLACE'])
}
