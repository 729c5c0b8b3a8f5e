import fc from 'fast-check'
import { expect, test } from 'vitest'
import { BatchWriter } from '../../../src/engine/domain/points/batch-writer.js'
import { MemtableTable } from '../../../src/engine/memtable/memtable-table.js'

function tableOf(rows: readonly (readonly [series: number, time: number])[]): MemtableTable {
  const table = new MemtableTable()
  for (const [series, time] of rows) {
    const writer = new BatchWriter()
    writer.addRow('m', series, BigInt(time), [{ name: 'v', type: 'float', value: 1 }])
    table.append(writer.finish().measurements[0])
  }
  return table
}

function linkedRows(table: MemtableTable, series: number): number[] {
  const rows: number[] = []
  for (let row = table.newestRowOf(series); row >= 0; ) {
    rows.push(row)
    const { previous, firstRow } = table.chunkOf(row)
    row = previous[row - firstRow]
  }
  return rows
}

test('the rows of a series are linked from the newest time to the oldest, and the later arrival first', () => {
  const arrivals = fc.array(fc.tuple(fc.constantFrom(0, 1, 1024), fc.integer({ min: -20, max: 40 })), {
    maxLength: 128,
    size: 'max',
  })
  fc.assert(
    fc.property(arrivals, (rows) => {
      const table = tableOf(rows)
      for (const series of [0, 1, 1024]) {
        const own = rows.flatMap(([each], row) => (each === series ? row : []))
        expect(linkedRows(table, series)).toEqual(own.sort((a, b) => rows[b][1] - rows[a][1] || b - a))
      }
      expect(table.duplicates !== null).toBe(new Set(rows.map(String)).size < rows.length)
    }),
    { seed: 1 },
  )
})

test('rows that arrive backwards stay in order, and a row far from the last one ends the order', () => {
  const backwards = Array.from({ length: 1000 }, (_, i) => [0, -i] as const)
  expect(tableOf(backwards).isOrdered).toBe(true)
  expect(tableOf([...backwards, [0, -500]]).isOrdered).toBe(false)
})
