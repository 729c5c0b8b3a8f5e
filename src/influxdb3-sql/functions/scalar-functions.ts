/** The functions of numbers and strings, and those that choose among values. */

import { quoteString } from '../../engine/index.ts'
import { failIf, fill } from '../../typed-sql/sql-template.ts'
import { castValue, roundUnits, unify } from '../types/cast-value.ts'
import { ofTicks, ticksOf } from '../types/time-sql.ts'
import { type CoreType, type CoreValue, computed, requireString, TYPES, unsupported } from '../types/value.ts'
import { translatePattern } from './operators.ts'
import { type CoreFunctions, refused } from './signatures.ts'

const ARROW_TYPES: readonly CoreType[] = [
  'boolean',
  'int32',
  'integer',
  'unsigned',
  'float32',
  'float',
  'string',
  'time',
  'duration',
]

/** DuckDB fails where IEEE 754 has infinity or NaN. */
const logarithm = (name: string, x = '$1') =>
  `(CASE WHEN ${x} > 0 THEN ${name}(${x}) WHEN ${x} = 0 THEN '-inf'::DOUBLE WHEN ${x} < 0 THEN 'nan'::DOUBLE END)`
const chooser = (name: string) => (operands: CoreValue[]) => {
  const alike = unify(operands, name)
  return computed(alike[0], `${name}(${alike.map(({ sql }) => sql).join(', ')})`)
}
const texts = (operands: readonly CoreValue[]) =>
  operands.map((each) => castValue(each, { type: 'string' }).sql).join(', ')
const withSeparator = (name: string, result: string) =>
  failIf("$2 = ''", '0A000', `${name} with an empty string is not supported`, result)

export const SCALAR_FUNCTIONS: CoreFunctions = {
  'abs(T) same for decimal float32 float int32 integer': 'abs($1)',
  'abs(unsigned) same': '$1',
  'round(T) same for decimal float32 number': round,
  'round(T, whole) same for decimal float32 number': round,
  'ceil floor log(decimal) same': refused('this function of a decimal'),
  'power pow(decimal, any) same': refused('the power of a decimal'),
  'log(any, decimal) same': refused('the logarithm of a decimal'),
  ...Object.fromEntries(
    'acos asin atan cbrt ceil cos degrees exp floor radians sin tan trunc'
      .split(' ')
      .map((name) => [`${name}(number) float`, `${name}($1)`]),
  ),
  'atan2(float, float) float': 'atan2($1, $2)',
  'isnan(number) boolean': 'isnan($1)',
  'ln(number) float': logarithm('ln'),
  'log2(number) float': logarithm('log2'),
  'log10(number) float': logarithm('log10'),
  'log(number) float': `${logarithm('ln')} / ln(10)`,
  'log(number, number) float': `${logarithm('ln', '$2')} / ${logarithm('ln')}`,
  'nanvl(float, float) float': 'CASE WHEN isnan($1) OR $2 IS NULL THEN $2 ELSE $1 END',
  'pi() float': 'pi()',
  'power pow(number, number) float': 'pow($1, $2)',
  'sqrt(number) float': "CASE WHEN $1 < 0 THEN 'nan'::DOUBLE ELSE sqrt($1) END",

  'coalesce(any…) same': chooser('coalesce'),
  'nvl ifnull(any, any) same': chooser('coalesce'),
  'greatest(any…) same': chooser('greatest'),
  'least(any…) same': chooser('least'),
  'nullif(any, any) same': chooser('nullif'),
  'arrow_cast(any, string) same': arrowCast,

  'btrim(string) string': "trim($1, ' ')",
  'btrim(string, string) string': 'trim($1, $2)',
  'ltrim(string) string': "ltrim($1, ' ')",
  'ltrim(string, string) string': 'ltrim($1, $2)',
  'rtrim(string) string': "rtrim($1, ' ')",
  'rtrim(string, string) string': 'rtrim($1, $2)',
  'char_length character_length length(string) int32': 'length($1)',
  'concat(any…) string': (operands) => `concat(${texts(operands)})`,
  'concat_ws(string, any…) string': (operands) => `concat_ws(${texts(operands)})`,
  'contains(string, string) boolean': 'contains($1, $2)',
  'starts_with(string, string) boolean': 'starts_with($1, $2)',
  'ends_with(string, string) boolean': 'ends_with($1, $2)',
  'left(string, whole) string': 'left($1, $2)',
  'right(string, whole) string': 'right($1, $2)',
  'lower(string) string': 'lower($1)',
  'upper(string) string': "upper(replace($1, 'ß', 'SS'))",
  'lpad(string, whole) string': "lpad($1, $2::INTEGER, ' ')",
  'lpad(string, whole, string) string': 'lpad($1, $2::INTEGER, $3)',
  'rpad(string, whole) string': "rpad($1, $2::INTEGER, ' ')",
  'rpad(string, whole, string) string': 'rpad($1, $2::INTEGER, $3)',
  'position strpos instr(string, string) int32': 'strpos($1, $2)',
  'replace(string, string, string) string': withSeparator('replace', 'replace($1, $2, $3)'),
  'split_part(string, string, whole) string': withSeparator(
    'split_part',
    failIf(
      '$3 = 0',
      '22023',
      'field position must not be zero',
      'CASE WHEN $1 || $2 || $3 IS NOT NULL THEN split_part($1, $2, $3) END',
    ),
  ),
  // DuckDB counts a start below 1 from the end.
  'substr substring(string, whole) string': 'substr($1, CASE WHEN $2 < 1 THEN 1 ELSE $2 END)',
  'substr substring(string, whole, whole) string': failIf(
    '$2 < 1 OR $3 < 0',
    '0A000',
    'substr with a start below 1 or a negative length is not supported',
    'substr($1, $2, $3)',
  ),
  'regexp_like(string, string) boolean': matches,
  'regexp_like(string, string, string) boolean': matches,
  'regexp_replace(string, string, string) string': replaceMatches,
  'regexp_replace(string, string, string, string) string': replaceMatches,
}

function round([value, digits]: CoreValue[]): string {
  const count = digits === undefined ? 0n : digits.constant
  if (typeof count !== 'bigint' || count > 22n || count < -22n)
    throw unsupported('round with digits other than a literal or a parameter from -22 to 22')
  if (value.type === 'decimal') {
    const dropped = value.scale! - Number(count)
    return dropped > 0 ? `${roundUnits(value.sql, dropped)} * ${10n ** BigInt(dropped)}` : value.sql
  }
  const factor = `1e${count}::${TYPES[value.type][1]}`
  return count === 0n ? `round(${value.sql})` : `round(${value.sql} * ${factor}) / ${factor}`
}

function arrowCast([value, name]: CoreValue[]): CoreValue {
  const written = requireString(name, 'the type of arrow_cast')
  const type = ARROW_TYPES.find((each) => TYPES[each][0] === written.replace(/\(Nanosecond(, ?None)?\)$/, '(ns)'))
  if (type === undefined) throw unsupported(`arrow_cast to ${written}`)
  // Unlike CAST, it takes an integer for nanoseconds.
  return (type === 'time' || type === 'duration') && value.type === 'integer'
    ? ofTicks({ type }, ticksOf(value))
    : { ...castValue(value, { type }), role: undefined }
}

function matches([text, pattern, flags]: CoreValue[]): string {
  return `regexp_matches(${text.sql}, ${translatePattern(pattern, flags ? requireString(flags, 'the flags') : '')})`
}

function replaceMatches([text, pattern, replacement, flags]: CoreValue[]): string {
  const letters = flags ? requireString(flags, 'the flags') : ''
  const rewrite = requireString(replacement, 'the replacement').replace(/\$\{(\d)\}(?!\d)|\$(\d)(?!\w)/g, '\\$1$2')
  if (/\$|\\(?!\d(?!\d))/.test(rewrite)) throw unsupported('a replacement with other uses of $ and \\ than \\1 or $1')
  const translated = translatePattern(pattern, letters.replace('g', ''))
  return fill(
    `regexp_replace($1, $2, $3, '${letters.includes('g') ? 'g' : ''}')`,
    text.sql,
    translated,
    quoteString(rewrite),
  )
}
