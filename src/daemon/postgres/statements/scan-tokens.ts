/**
 * Cuts SQL text into tokens by PostgreSQL's rules. Brackets and their content are one token, so a loop over tokens sees one level of a
 * statement. Any text can be scanned: DuckDB reports an open quote or bracket later. The tokens keep all of the text.
 */

import { statementError } from '../sql-state.js'

export interface Token {
  /** `name`: an identifier in double quotes. */
  readonly kind: 'word' | 'name' | 'string' | 'number' | 'parameter' | 'symbol' | 'group'
  /** A word in lower case, a name or string without its quotes, the opening bracket of a group. */
  readonly value: string
  /** The token is `source.slice(start, end)`. */
  readonly start: number
  readonly end: number
  /** Empty, unless it is a group. */
  readonly items: readonly Token[]
}

/** Functions that walk groups call themselves. */
const DEPTH_MAX = 200
const NO_ITEMS: readonly Token[] = []

/** The first one that matches counts. */
const PATTERNS: readonly (readonly [Token['kind'], RegExp, (text: string) => string])[] = [
  ['symbol', /[,;=*+]/y, String],
  ['string', /[eE]'[^'\\]*(?:(?:''|\\.)[^'\\]*)*'/sy, (text) => text.slice(2, -1).replace(/''|\\./gs, unescapeOne)],
  ['word', /[A-Za-z_\x80-\uffff][\w$\x80-\uffff]*/y, (text) => text.toLowerCase()],
  ['string', /'[^']*(?:''[^']*)*'/y, (text) => text.slice(1, -1).replaceAll("''", "'")],
  ['name', /"[^"]*(?:""[^"]*)*"/y, (text) => text.slice(1, -1).replaceAll('""', '"')],
  ['number', /(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?/y, String],
  ['parameter', /\$\d+/y, (text) => text.slice(1)],
  [
    'string',
    /(\$(?:[A-Za-z_]\w*)?\$).*?\1/sy,
    (text) => text.slice(text.indexOf('$', 1) + 1, text.lastIndexOf('$', text.length - 2)),
  ],
  // An open quote takes the rest of the text.
  ['symbol', /(?:['"]|\$(?:[A-Za-z_]\w*)?\$).*|::|!?~~?\*?|[<>!]=|<>|./sy, String],
]

const BLANK = /\s+|--[^\n\r]*/y
const COMMENT_MARK = /\/\*|\*\//g

export function scanTokens(source: string): Token[] {
  let at = 0
  const scanItems = (depth: number): Token[] => {
    if (depth > DEPTH_MAX) throw statementError('programLimit', `a statement may nest ${DEPTH_MAX} brackets at most`)
    const items: Token[] = []
    for (at = skipBlanks(source, at); at < source.length; at = skipBlanks(source, at)) {
      const start = at
      const value = source[at]
      if (depth > 0 && (value === ')' || value === ']')) break
      if (value === '(' || value === '[') {
        at++
        const inner = scanItems(depth + 1)
        at = Math.min(at + 1, source.length)
        items.push({ kind: 'group', value, start, end: at, items: inner })
      } else {
        const token = scanOne(source, at)
        items.push(token)
        at = token.end
      }
    }
    return items
  }
  return scanItems(0)
}

function scanOne(source: string, start: number): Token {
  for (let index = 0; ; index++) {
    const [kind, pattern, decode] = PATTERNS[index]
    pattern.lastIndex = start
    if (!pattern.test(source)) continue
    const end = pattern.lastIndex
    return { kind, value: decode(source.slice(start, end)), start, end, items: NO_ITEMS }
  }
}

function skipBlanks(source: string, from: number): number {
  for (let at = from; ; ) {
    BLANK.lastIndex = at
    if (BLANK.test(source)) at = BLANK.lastIndex
    else if (source.startsWith('/*', at)) at = endOfComment(source, at)
    else return at
  }
}

/** Comments nest. */
function endOfComment(source: string, start: number): number {
  COMMENT_MARK.lastIndex = start
  let depth = 0
  do {
    const mark = COMMENT_MARK.exec(source)
    if (mark === null) throw statementError('syntaxError', 'unterminated /* comment')
    depth += mark[0] === '/*' ? 1 : -1
  } while (depth > 0)
  return COMMENT_MARK.lastIndex
}

function unescapeOne(pair: string): string {
  return { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' }[pair[1]] ?? pair[1]
}

/** The keyword or symbol that a token is; '' for all others, and past the end of a list. */
export function keywordOf(token: Token | undefined): string {
  return token?.kind === 'word' || token?.kind === 'symbol' ? token.value : ''
}

export function isIdentifier(token: Token | undefined): token is Token & { kind: 'word' | 'name' } {
  return token?.kind === 'word' || token?.kind === 'name'
}

/** Leaves out the separators, and parts without tokens. */
export function splitAt(tokens: readonly Token[], ...separators: readonly string[]): Token[][] {
  const parts: Token[][] = [[]]
  for (const token of tokens) {
    if (separators.includes(keywordOf(token))) parts.push([])
    else parts[parts.length - 1].push(token)
  }
  return parts.filter((part) => part.length > 0)
}

export function textOf(source: string, tokens: readonly Token[]): string {
  return source.slice(tokens[0]?.start ?? 0, tokens.at(-1)?.end ?? 0)
}
