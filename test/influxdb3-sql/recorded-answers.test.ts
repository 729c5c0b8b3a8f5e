/** The statements in SQL among the recorded answers of InfluxDB 3 Core 3.12.4. */

import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import type { TableField, TableType } from '../../src/daemon/http/encode/table-events.ts'
import { readRecorded } from '../daemon/http/v3/open-plant.ts'
import { openTestEngine, type TestEngine } from '../engine/open-test-engine.ts'
import { askTable } from './ask-table.ts'

interface Recorded {
  kind: string
  q: string
  params?: object
  /** The name, Arrow's type, and the role. */
  columns?: [string, string, string?][]
  rows?: unknown[][]
  error?: string
}

const keepDigits = (_: string, value: unknown, context?: { source?: string }) =>
  /^\d{17,}$/.test(context?.source ?? '') ? BigInt(context!.source!) : value
const RECORDED = readRecorded('answers.jsonl')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line, keepDigits) as Recorded)
  .filter(({ kind }) => kind !== 'influxql')

/** Core answers these. */
const REFUSED = /5 \^ 3|system\.influxdb_schema/
/** The rows that differ from Core's on purpose, or that were recorded as one text. */
const OWN_ROWS: readonly (readonly [RegExp, (rows: unknown[][]) => unknown[][]])[] = [
  [/^SHOW TABLES/, (rows) => rows.filter(([, schema]) => schema === 'iox')],
  [/approx_/, () => [[78.635, 11, 45.935]]],
  // JSON has null for these.
  [/level \/ 0/, (rows) => rows.map(() => [Infinity, NaN])],
  [
    /"Pump Log" p JOIN/,
    () => [
      [
        't1',
        12.5,
        'on',
        '2026-03-28T22:10:00',
        9.9,
        't1',
        21.62,
        7894,
        null,
        false,
        'north',
        29,
        '2026-03-28T22:10:00',
      ],
      [
        't2',
        3,
        'off',
        '2026-03-29T00:05:00',
        2.9,
        't2',
        94.61,
        4261,
        'pump, left',
        true,
        'north',
        2,
        '2026-03-29T00:05:00',
      ],
    ],
  ],
]
const ARROW_NAMES: Readonly<Record<string, string>> = {
  float: 'double',
  float32: 'float',
  integer: 'int64',
  unsigned: 'uint64',
  boolean: 'bool',
  date: 'date32[day]',
  duration: 'duration[ns]',
}

function arrowNameOf(type: TableType): string {
  if (type.kind === 'selected') return `struct<value: ${arrowNameOf(type.value)}, time: timestamp[ns]>`
  if (type.kind === 'time') return `timestamp[ns${type.zone ? `, tz=${type.zone}` : ''}]`
  return ARROW_NAMES[type.kind] ?? type.kind
}

/** Every time has nanoseconds here, and no result is a decimal. Casts have no role, and an interval has a shorter name. */
function asOurs([name, type, role]: [string, string, string?], { role: own }: TableField, q: string) {
  const isCast = own === undefined && /::|cast\(/i.test(q)
  return [
    name.replace(/IntervalMonthDayNano\(".*?"\)/, 'Utf8("3600 second")'),
    type
      .replace('_view', '')
      .replace(/\[m?s\]/, '[ns]')
      .replace(/decimal128\(\d+, 0\)/, 'int64')
      .replace(/decimal.*/, 'double'),
    isCast ? undefined : role?.replace(/::.*/, ''),
  ]
}

/** Sums of floats differ in their last digits. */
const rounded = (rows: unknown[][]) =>
  rows.map((row) =>
    row.map((cell) => (typeof cell === 'number' && !Number.isInteger(cell) ? Number(cell.toPrecision(14)) : cell)),
  )

describe.each(['memory', 'files'])('with the points in %s', (place) => {
  let data: TestEngine
  beforeAll(async () => {
    data = await openTestEngine()
    await data.write(readRecorded('data.lp'))
    if (place === 'files') await data.engine.flush()
  })
  afterAll(() => data.remove())

  test.each(RECORDED.map((each) => [each.q, each] as const))('%s', async (q, { params, columns, rows = [], error }) => {
    const answer = askTable(data, q, { params })
    if (error !== undefined || REFUSED.test(q)) return await expect(answer).rejects.toMatchObject({ code: 'invalid' })
    const { fields, rows: own } = await answer
    expect(fields.map(({ name, type, role }) => [name, arrowNameOf(type), role])).toEqual(
      columns!.map((column, index) => asOurs(column, fields[index], q)),
    )
    expect(rounded(own)).toEqual(rounded(OWN_ROWS.find(([pattern]) => pattern.test(q))?.[1](rows) ?? rows))
  })
})
