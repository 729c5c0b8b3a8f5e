/**
 * The statements of materialized views. Their words are identifiers, and not keywords, so that they stay valid as names.
 *
 *   CREATE MATERIALIZED VIEW name ON database [INTO policy] AS SELECT … [KEEP NAMES]
 */

import type { Statement } from './ast.js'
import { parseIdent } from './parse-expr.js'
import { parseSelect } from './parse-select.js'
import type { Token } from './token.js'
import type { TokenCursor } from './token-cursor.js'

/** Whether the token begins these two words. Reads the second one then. */
export function acceptWords(cursor: TokenCursor, token: Token, first: string, second: string): boolean {
  if (!isWord(token, first)) return false
  const next = cursor.next()
  if (!isWord(next, second)) throw cursor.unexpected(next, [second])
  return true
}

/** After CREATE MATERIALIZED VIEW. */
export function parseCreateView(cursor: TokenCursor): Statement {
  const name = parseIdent(cursor)
  cursor.expect('ON')
  const database = parseIdent(cursor)
  const retentionPolicy = cursor.accept('INTO') ? parseIdent(cursor) : ''
  cursor.expectAll('AS', 'SELECT')
  const source = parseSelect(cursor, 'optional')
  const keepsNames = acceptWords(cursor, cursor.next(), 'KEEP', 'NAMES')
  if (!keepsNames) cursor.takeBack()
  return { kind: 'create-view', name, database, retentionPolicy, source, keepsNames }
}

/** For words that are not reserved. */
export function isWord({ kind, literal }: Token, word: string): boolean {
  return kind === 'IDENT' && literal.toUpperCase() === word
}
