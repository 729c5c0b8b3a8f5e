/** Transformations that compare each value with the last one before it, or add them up. They ignore columns that a table lacks. */

import { composed, transformation } from '../declare/functions.js'
import { columns, flag, tables, timeColumn, unit } from '../declare/parameters.js'
import { keepingOrder, perTable } from '../streams/operators.js'
import type { Table, TableColumn } from '../table.js'
import { isNumeric, NUMERIC_TYPES } from '../tables/cells.js'
import { indexOf, requireColumn } from '../tables/schemas.js'
import { minus, plus } from './reducers.js'
import { requireAscending, type Scan, scanRows, timeAt } from './scan-rows.js'

type Numeric = number | bigint

const COUNTER = { columns, nonNegative: flag, initialZero: flag }

export const DIFFERENCES = {
  difference: transformation('The change from the value before.', { ...COUNTER, keepFirst: flag }, (args) =>
    perTable((table) => {
      let rowCount = 0
      const scans = numericColumns(table, args.columns).map(({ name, type }): Scan => {
        const zero = type === 'float' ? 0 : 0n
        let last: Numeric | null = null
        const next = (value: Numeric | null) => {
          if (value === null) return null
          const before = last
          last = value
          if (before === null) return args.keepFirst && args.initialZero ? zero : null
          if (!(args.nonNegative && value < before)) return minus(value, before)
          return args.initialZero && value >= 0 ? value : null
        }
        return { name, type: type === 'float' ? type : 'integer', next }
      })
      return scanRows(table, scans, () => rowCount++ > 0 || args.keepFirst)
    }),
  ),
  derivative: transformation(
    'The rate of change. Of rows with the same time, the first counts.',
    { unit, ...COUNTER, timeColumn },
    (args) =>
      keepingOrder(
        perTable((table) => {
          const timeIndex = requireColumn(table, args.timeColumn, ['time'])
          let beforeNs: bigint | null = null
          let timeNs: bigint | null = null
          const scans = numericColumns(table, args.columns).map(({ name }): Scan => {
            let last: { value: Numeric; timeNs: bigint } | null = null
            const next = (value: Numeric | null) => {
              if (value === null || timeNs === beforeNs) return null
              const before = last
              last = { value, timeNs: timeNs! }
              if (before === null) return null
              const units = Number(last.timeNs - before.timeNs) / Number(args.unit)
              if (args.nonNegative && value < before.value) return args.initialZero ? 0 : null
              return Number(minus(value, before.value)) / units
            }
            return { name, type: 'float', next }
          })
          return scanRows(table, scans, (chunk, row) => {
            beforeNs = timeNs
            timeNs = timeAt(chunk, timeIndex, row)
            requireAscending(beforeNs, timeNs)
            return beforeNs !== null && timeNs !== beforeNs
          })
        }),
      ),
  ),
  cumulativeSum: transformation('The running sum.', { columns }, ({ columns }) =>
    keepingOrder(
      perTable((table) => {
        const names = columns.filter((name) => isNumeric(table.schema[indexOf(table, name)]?.type))
        const scans = numericColumns(table, names).map(({ name, type }): Scan => {
          let sum: Numeric = type === 'float' ? 0 : 0n
          return { name, type, next: (value: Numeric | null) => (sum = value === null ? sum : plus(sum, value)) }
        })
        return scanRows(table, scans)
      }),
    ),
  ),
  increase: composed(
    'The growth of a counter since the first row, across its resets.',
    { tables, columns },
    'tables |> difference(columns: columns, nonNegative: true, keepFirst: true, initialZero: true) |> cumulativeSum(columns: columns)',
  ),
}

export function numericColumns(table: Table, names: readonly string[]): TableColumn[] {
  return [...new Set(names)]
    .filter((name) => indexOf(table, name) >= 0)
    .map((name) => table.schema[requireColumn(table, name, NUMERIC_TYPES)])
}
