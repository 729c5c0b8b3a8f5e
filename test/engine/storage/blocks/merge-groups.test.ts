import { expect, test } from 'vitest'
import type { Column } from '../../../../src/engine/domain/columns/column.js'
import { isValid } from '../../../../src/engine/domain/columns/column.js'
import { finish } from '../../../../src/engine/domain/work/steps.js'
import type { ScanRequest } from '../../../../src/engine/query/scan.js'
import { type GroupSegment, mergeGroups } from '../../../../src/engine/storage/blocks/merge-groups.js'

const request = {
  fields: [
    { name: 'load', type: 'float' },
    { name: 'count', type: 'integer' },
    { name: 'state', type: 'string' },
    { name: 'isUp', type: 'boolean' },
  ],
  isDescending: false,
} as unknown as ScanRequest

function segmentOf(series: number, times: readonly bigint[]): GroupSegment {
  const columns: Column[] = [
    { type: 'float', values: Float64Array.from(times, (_, i) => series + i / 10), validity: null },
    // Row 1 has no count in series 2.
    {
      type: 'integer',
      values: BigInt64Array.from(times, (_, i) => BigInt(-series * 10 ** 12 - i)),
      validity: series === 2 ? Uint32Array.of(0b101) : null,
    },
    { type: 'string', values: times.map((_, i) => `${series}.${i}`), validity: null },
    { type: 'boolean', values: Uint8Array.from(times, (_, i) => (series + i) % 2), validity: null },
  ]
  return { series, segment: { times: BigInt64Array.from(times), columns } }
}

function rowsOf(segments: readonly GroupSegment[]): string[] {
  const { timestamps, series, columns, rowCount } = finish(mergeGroups(0, segments, request))
  return Array.from({ length: rowCount }, (_, row) =>
    [
      timestamps[row],
      series[row],
      ...columns.map(({ values, validity }) => (isValid(validity, row) ? values[row] : null)),
    ].join(' '),
  )
}

test('series with the same times come row by row, in their order', () => {
  expect(rowsOf([1, 2, 3].map((series) => segmentOf(series, [10n, 20n, 30n])))).toEqual([
    '10 1 1 -1000000000000 1.0 1',
    '10 2 2 -2000000000000 2.0 0',
    '10 3 3 -3000000000000 3.0 1',
    '20 1 1.1 -1000000000001 1.1 0',
    '20 2 2.1  2.1 1',
    '20 3 3.1 -3000000000001 3.1 0',
    '30 1 1.2 -1000000000002 1.2 1',
    '30 2 2.2 -2000000000002 2.2 0',
    '30 3 3.2 -3000000000002 3.2 1',
  ])
})

test('series with other times come in the order of time', () => {
  const rows = rowsOf([segmentOf(1, [10n, 20n, 40n]), segmentOf(2, [10n, 30n, 40n])])
  expect(rows).toEqual([
    '10 1 1 -1000000000000 1.0 1',
    '10 2 2 -2000000000000 2.0 0',
    '20 1 1.1 -1000000000001 1.1 0',
    '30 2 2.1  2.1 1',
    '40 1 1.2 -1000000000002 1.2 1',
    '40 2 2.2 -2000000000002 2.2 0',
  ])
})
