/**
 * DuckDB computes skewness and kurtosis from sums of powers, which cancel if the values lie far from 0: an air pressure of 101325 ± 5
 * gets a kurtosis of -441. The minimum of a list is therefore subtracted first (the shifted data algorithm). An aggregate would have to
 * hold all its rows for that, so it is refused if its mean is too large for its deviation.
 */

import { foldCase } from './column-names.js'
import { aggregateOfList } from './interpolation.js'
import type { Expression } from './parse-sql.js'
import { SqlError } from './sql.js'
import { TokenEditor } from './token-editor.js'

const POWERS = new Map([
  ['skewness', 3],
  ['kurtosis', 4],
  ['kurtosis_pop', 4],
])
const PREFIX = 'stable_'
/** By this factor, the sums may magnify the rounding errors of floats. */
const CONDITION_MAX = 1e8
/** A lambda would compute the minimum once for each item. With HUGEINT, integers are subtracted exactly. */
const SHIFTED =
  'list_transform(list_zip(l, repeat([list_min(l)], len(l))), lambda p: (p[1] + 0::HUGEINT - p[2])::DOUBLE)'
/** A large level is printed as an integer, because subtracting a float would round the values first. */
const LEVEL = "CASE WHEN abs(mean) BETWEEN 1e15 AND 1e38 THEN printf('%.0f', mean) ELSE mean::VARCHAR END"

/** Equal values have no such moment. From 2^53 on, different integers can be equal floats. */
export const MOMENT_MACROS: readonly string[] = [...POWERS].flatMap(([name, power]) => [
  `CREATE OR REPLACE MACRO ${PREFIX}list_${name}(l) AS nullif(list_${name}(${SHIFTED}), 'NaN'::DOUBLE)`,
  `CREATE OR REPLACE MACRO ${PREFIX}${name}(result, mean, deviation) AS CASE
    WHEN deviation = 0 AND abs(mean) < ${2 ** 53} THEN NULL
    WHEN abs(mean) > deviation * ${CONDITION_MAX ** (1 / power)} THEN error('SQLSTATE 22003: ${name} would lose its digits, because '
      || 'the values lie close to ' || ${LEVEL} || ': subtract that level from them, or write list_${name}(list(…))')
    ELSE result END`,
])

/** Call it after all other edits, because it copies their result. Throws `SqlError`. */
export function stabilizeMoments(editor: TokenEditor, expressions: readonly Expression[]): void {
  // A part of the text may be in the tree twice. Inner calls come first.
  const calls = new Map(expressions.filter(isMoment).map((call) => [editor.indexOf(call), call]))
  for (const [at, call] of [...calls].sort(([a], [b]) => b - a)) {
    editor.requireOffsets()
    const name = foldCase(call.function_name!)
    const listed = aggregateOfList(call)
    if (listed) throw unsupported(`write list_${foldCase(listed)}(…) for this aggregate`)
    if (editor.word(at + 1) !== '(' || editor.word(at - 1) === '.')
      throw unsupported(`write ${name}(…) without a dot before it`)
    if (POWERS.has(name)) checkAggregate(editor, at, name, call.class === 'WINDOW')
    else editor.replace(at, PREFIX + name)
  }
}

function isMoment(node: Expression): boolean {
  return node.function_name !== undefined && isMomentName(foldCase(aggregateOfList(node) ?? node.function_name))
}

function isMomentName(name: string): boolean {
  return POWERS.has(name.replace(/^list_/, ''))
}

/** Turns `skewness(v) OVER w` into `stable_skewness(skewness(v) OVER w, avg(v) OVER w, stddev_pop(v) OVER w)`. */
function checkAggregate(editor: TokenEditor, at: number, name: string, isWindow: boolean): void {
  let last = editor.partnerOf(at + 1)
  if (editor.word(last + 1) === 'filter' && editor.word(last + 2) === '(') last = editor.partnerOf(last + 2)
  if (isWindow) last = Math.max(last + 2, editor.partnerOf(last + 2))
  for (let each = at; each < last; each++)
    if (editor.word(each) === '?') throw unsupported(`write the parameters of ${name} as $1, $2, …`)
  const rest = editor.printRange(at + 1, last)
  editor.replace(at, `${PREFIX}${name}(${name}`)
  editor.replace(last, `${editor.text(last)}, avg${rest}, stddev_pop${rest})`)
}

function unsupported(message: string): SqlError {
  return new SqlError('unsupported', '0A000', message)
}

/** DuckDB names a column after its expression. Returns the name that it has without the macros. */
export function withoutStableMoments(name: string): string {
  if (!name.includes(PREFIX)) return name
  const editor = new TokenEditor(name)
  for (let at = 0; editor.word(at) !== ''; at++) {
    const written = editor.word(at).startsWith(PREFIX) ? editor.word(at).slice(PREFIX.length) : ''
    const close = editor.partnerOf(at + 1)
    if (!isMomentName(written) || close < at) continue
    if (POWERS.has(written)) {
      let comma = at + 2
      while (comma < close && editor.word(comma) !== ',') comma = Math.max(comma, editor.partnerOf(comma)) + 1
      editor.remove(at, at + 1)
      editor.remove(comma, close)
    } else editor.replace(at, written)
  }
  return editor.print()
}
