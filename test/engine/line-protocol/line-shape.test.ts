import { expect, test } from 'vitest'
import { LineProtocolParser, parseLineProtocol } from '../../../src/engine/line-protocol/line-protocol-parser.js'
import { MemorySeriesTable } from '../../../src/engine/metadata/series/memory-series-table.js'

/** A table whose shapes come from an earlier request. */
function after(earlier: string) {
  const options = { table: new MemorySeriesTable(), precision: 'n', nowNs: 0n } as const
  parseLineProtocol(Buffer.from(earlier), options)
  return {
    table: options.table,
    parse: (text: string) => parseLineProtocol(Buffer.from(text), options),
    begin: (text: string) => new LineProtocolParser(Buffer.from(text), options),
  }
}

test('a refused line leaves no column, measurement or series behind', () => {
  const { table, parse } = after('m a=1,b=2 1\nn c=1 1\n')
  const { batch, faultyCount } = parse('m a=1 2\nm b=2,a=x 3\nn c=1 never\nm,new=tag a=1 never\n')
  expect(faultyCount).toBe(3)
  expect(batch.measurements.map(({ measurement, fields }) => [measurement, fields.map(({ name }) => name)])).toEqual([
    ['m', ['a']],
  ])
  expect(table.count).toBe(2)
})

test('a field has the type of its value, whatever it had in an earlier request', () => {
  const { parse } = after('m a=1 1\n')
  const types = (text: string) => parse(text).batch.measurements[0].fields.map(({ type }) => type)
  expect(types('m a=1i 2\nm a=2i 3\n')).toEqual(['integer'])
  expect(types('m a="1" 2\n')).toEqual(['string'])
})

test('requests that are parsed in turn keep their own values', () => {
  const { begin } = after('m a=1,b=2 1\n')
  const texts = ['m a=1,b=2 1\nm a=3,b=4 2\nm a=5,b=6 3\n', 'm b=7i 1\nm b=8i 2\nm b=9i 3\n']
  const parsers = texts.map(begin)
  for (let line = 0; line < 3; line++) for (const parser of parsers) parser.parseSlice(1)
  const columns = parsers.map((parser) =>
    parser.finish().batch.measurements[0].fields.map(({ name, values }) => [name, ...values.slice(0, 3)]),
  )
  expect(columns).toEqual([
    [
      ['a', 1, 3, 5],
      ['b', 2, 4, 6],
    ],
    [['b', 7n, 8n, 9n]],
  ])
})

test('strings of a known field keep their escapes, newlines and characters', () => {
  const { parse } = after('m s="" 1\n')
  const values = ['', 'a "b"', 'C:\\dir\\', 'two\nlines', 'größer', `${'x'.repeat(70_000)}"`, `"${'y'.repeat(65_533)}`]
  const lines = values.map((value, i) => `m s="${value.replace(/["\\]/g, '\\$&')}" ${i}\n`)
  const { batch } = parse(`${lines.join('')}m s="a\\b" 9\n`)
  expect(batch.measurements[0].fields[0].values).toEqual([...values, 'a\\b'])
})
