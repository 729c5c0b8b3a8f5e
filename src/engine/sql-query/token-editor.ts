/** Finds the tokens of the nodes of a tree, and prints the statement with some tokens replaced. */

import { SqlError } from '../sql.js'
import { foldCase, type SyntaxNode } from './parse-sql.js'

const TOKEN =
  /--[^\n\r]*|\/\*|[eE]'(?:[^'\\]|\\.|'')*'|'[^']*(?:''[^']*)*'|"[^"]*(?:""[^"]*)*"|(\$(?:[a-zA-Z_\x80-\xff][\w\x80-\xff]*)?\$).*?\1|[\w$\x80-\xff]+|::|[^ \t\n\r\f]/gs

/** DuckDB reads these as a space, and its offsets behind them are wrong. */
const UNICODE_SPACE = /[\u00a0\u2000-\u200f\u202f\u205f\u2060\u3000\ufeff]/

const GROWTH_MAX = 2 ** 20

export class TokenEditor {
  /** One character for each byte, since the tree counts bytes. */
  readonly #bytes: string
  readonly #tokens: { readonly start: number; readonly text: string }[] = []
  readonly #indexOfStart = new Map<number, number>()
  readonly #partners = new Map<number, number>()
  readonly #replacements = new Map<number, string>()
  readonly #prefixes = new Map<number, Map<number, string>>()
  #areOffsetsWrong = false
  #growth = 0

  constructor(text: string) {
    this.#bytes = Buffer.from(text).toString('latin1')
    const open: number[] = []
    const pattern = new RegExp(TOKEN)
    for (let match = pattern.exec(this.#bytes); match !== null; match = pattern.exec(this.#bytes)) {
      const [token] = match
      if (token === '/*') pattern.lastIndex = endOfComment(this.#bytes, match.index)
      if (token === '/*' || token.startsWith('--')) continue
      const at = this.#tokens.push({ start: match.index, text: token }) - 1
      this.#indexOfStart.set(match.index, at)
      this.#areOffsetsWrong ||= !/['"$]$/.test(token) && /[\x80-\xff]/.test(token) && UNICODE_SPACE.test(decode(token))
      if (token === '(' || token === '[') open.push(at)
      const partner = token === ')' || token === ']' ? open.pop() : undefined
      if (partner !== undefined) this.#partners.set(at, partner).set(partner, at)
    }
  }

  /** -1 for a node without a place. */
  indexOf(node: SyntaxNode | undefined): number {
    return this.#indexOfStart.get(node?.query_location ?? -1) ?? -1
  }

  /** In lower case; '' outside of the text. */
  word(at: number): string {
    return foldCase(this.#tokens[at]?.text ?? '')
  }

  /** The other bracket of a pair, or -1. */
  partnerOf(at: number): number {
    return this.#partners.get(at) ?? -1
  }

  /** The first token of an operand that ends before `end`, with its parentheses. */
  startOf(operand: unknown, end: number): number {
    let start = end
    const visit = (value: unknown): void => {
      if (typeof value !== 'object' || value === null) return
      const at = this.indexOf(value as SyntaxNode)
      if (at >= 0 && at < start) start = at
      // A window may be defined elsewhere.
      if ((value as { class?: string }).class !== 'WINDOW') Object.values(value).forEach(visit)
    }
    visit(operand)
    for (let at = end - 1; at > start; at--) start = Math.min(start, this.#partners.get(at) ?? start)
    return start
  }

  replace(at: number, text: string): void {
    this.#growth += text.length
    if (this.#growth > GROWTH_MAX) throw new SqlError('invalid', '54000', 'the statement is too long')
    this.#replacements.set(at, text)
  }

  /** Once for each place of `owner`, since a part of the text may be in the tree twice. */
  prepend(at: number, owner: SyntaxNode, text: string): void {
    this.#prefixes.set(at, (this.#prefixes.get(at) ?? new Map()).set(this.indexOf(owner), text))
  }

  print(): string {
    let printed = ''
    let end = 0
    for (const [at, { start, text }] of this.#tokens.entries()) {
      if (!this.#replacements.has(at) && !this.#prefixes.has(at)) continue
      const prefix = [...(this.#prefixes.get(at)?.values() ?? [])].join('')
      printed += decode(this.#bytes.slice(end, start)) + prefix + (this.#replacements.get(at) ?? decode(text))
      end = start + text.length
    }
    return printed + decode(this.#bytes.slice(end))
  }

  /** For callers that must not miss a token. Throws `SqlError`. */
  requireOffsets(): void {
    if (this.#areOffsetsWrong) throw new SqlError('unsupported', '0A000', 'use only ASCII spaces in this statement')
  }
}

function decode(bytes: string): string {
  return Buffer.from(bytes, 'latin1').toString()
}

/** Comments nest. */
function endOfComment(bytes: string, start: number): number {
  let depth = 0
  for (const { 0: mark, index } of bytes.slice(start).matchAll(/\/\*|\*\//g)) {
    depth += mark === '/*' ? 1 : -1
    if (depth === 0) return start + index + 2
  }
  return bytes.length
}
