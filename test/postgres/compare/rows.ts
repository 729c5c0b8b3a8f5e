/**
 * The untidy rows of the measurement `m`, as line protocol and as a table of PostgreSQL.
 * `id` and `time` are unique and never NULL. Each other column repeats its list of values, and lacks a value in some rows.
 */

const TIMES = `2024-03-31T00:59:59.999999 2024-03-31T01:00:00 2024-03-30T01:30:00 2024-03-31T22:00:00.000001
  2024-10-27T00:30:00 2024-10-27T01:30:00 2024-10-26T00:30:00.5 2024-10-27T22:59:59.25 2024-04-06T14:45:00
  2024-04-06T15:15:00 2024-10-05T15:29:59.999 2024-10-05T15:30:00 2024-10-04T15:45:00 2024-02-29T12:00:00
  2024-02-28T23:30:00 2024-02-29T23:59:59.5 2024-01-31T08:15:30.123456 2023-01-31T23:00:00 2023-02-28T00:00:00
  2023-12-31T23:59:59.999999 2024-01-01T00:00:00 2020-12-31T12:34:56.789 2021-01-03T22:30:00 2021-01-04T00:00:00
  2015-12-28T06:00:01.5 2016-01-01T00:00:02.5 2024-12-30T10:10:10.1 2026-12-31T13:00:00 2010-02-28T05:05:05
  2004-02-29T18:00:00 2001-09-09T01:46:40 2012-06-30T23:59:59 2022-05-31T11:59:59.0005 2022-08-31T12:00:00
  2025-07-04T16:20:00.04 2025-11-30T03:07:00 2019-09-15T09:00:00 2030-06-15T20:45:15 2008-08-08T08:08:08.080808
  2024-06-01T00:00:00`.split(/\s+/)

export const quote = (text: string) => `'${text.replaceAll("'", "''")}'`

export const STRINGS = [
  'abc',
  '',
  'Hello World',
  'a_b',
  '50%',
  'back\\slash',
  "it's",
  'say "hi"',
  'Größe é',
  '日本語',
  ' pad ',
  'a,b,,c',
  'ABC',
  'x😀y',
  'ab12cd345',
  'abcabc',
]

interface Column {
  readonly name: string
  readonly kind: keyof typeof KINDS
  readonly values: readonly (string | null)[]
}

const KINDS = {
  tag: { type: 'text', encode: (value: string) => value },
  float: { type: 'float8', encode: (value: string) => value },
  integer: { type: 'int8', encode: (value: string) => `${value}i` },
  unsigned: { type: 'numeric', encode: (value: string) => `${value}u` },
  string: { type: 'text', encode: (value: string) => `"${value.replace(/["\\]/g, '\\$&')}"` },
  boolean: { type: 'bool', encode: (value: string) => value },
}

const list = (text: string) => text.split(' ').map((value) => (value === '-' ? null : value))

const COLUMNS: Column[] = [
  { name: 'host', kind: 'tag', values: list('a b a Web-1 - b ü') },
  { name: 'region', kind: 'tag', values: list('eu - us eu us') },
  { name: 'id', kind: 'integer', values: TIMES.map((_, index) => String(index + 1)) },
  {
    name: 'f',
    kind: 'float',
    values: list('2.5 1.005 0 -2.5 - 0.1 1e15 1e-7 3.5 -0.5 123456.789 100 0.30000000000000004 - -1234.5678 2.675 1'),
  },
  { name: 'g', kind: 'float', values: list('0.5 -1.5 2.5 - 0 1.005 12.25 -7 30 0.1 3') },
  { name: 'n', kind: 'integer', values: list('3 0 -1 7 - 2 -7 12 1 100 3 -25 5') },
  { name: 'big', kind: 'integer', values: list('1000000 -2147483649 - 0 9007199254740993 42 -5 2147483648 15') },
  { name: 'u', kind: 'unsigned', values: list('0 1 - 18446744073709551615 25 7 1000 4294967296') },
  { name: 's', kind: 'string', values: [...STRINGS, null, 'abc', null] },
  { name: 'digits', kind: 'string', values: ['12', '-3.5', null, '0', ' 7 ', '1.005', '2.50', '+4', '1e2'] },
  {
    name: 'stamp',
    kind: 'string',
    values: ['2024-02-29', '2024-03-31 02:30:00', null, '2024-10-27 02:30:00', '2020-12-31 23:59:59', '2021-01-03'],
  },
  { name: 'ok', kind: 'boolean', values: list('true false - true false true') },
]

const valueIn = ({ values }: Column, row: number) => values[row % values.length]

function timestampNsOf(time: string): bigint {
  const [seconds, fraction = ''] = time.split('.')
  return BigInt(Date.parse(`${seconds}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))
}

export const LINES = TIMES.map((time, row) => {
  const present = COLUMNS.filter((column) => valueIn(column, row) !== null)
  const encode = (column: Column) => `${column.name}=${KINDS[column.kind].encode(valueIn(column, row)!)}`
  const tags = present.filter(({ kind }) => kind === 'tag').map(encode)
  const fields = present.filter(({ kind }) => kind !== 'tag').map(encode)
  return `${['m', ...tags].join(',')} ${fields.join(',')} ${timestampNsOf(time)}`
}).join('\n')

export function compileTable(order: 'forward' | 'backward'): string {
  const rows = TIMES.map((time, row) => {
    const values = [`${time}Z`, ...COLUMNS.map((column) => valueIn(column, row))]
    return `(${values.map((value) => (value === null ? 'NULL' : quote(value))).join(', ')})`
  })
  if (order === 'backward') rows.reverse()
  const columns = COLUMNS.map(({ name, kind }) => `${name} ${KINDS[kind].type}`)
  return `CREATE TABLE m (time timestamptz, ${columns.join(', ')}); INSERT INTO m VALUES ${rows.join(', ')}`
}
