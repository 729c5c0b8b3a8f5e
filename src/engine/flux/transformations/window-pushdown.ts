/** Offers storage an aggregate of windows, and makes the tables of `window` from its rows. */

import type { Column } from '../../domain/columns/column.js'
import type { TimeRange } from '../../domain/time-range.js'
import { sliceColumn } from '../../query/operators/column-slice.js'
import type { WindowAggregate } from '../storage-port.js'
import { perTable } from '../streams/operators.js'
import type { OperatorFactory, Reduction } from '../streams/stream.js'
import { cellAt } from '../tables/chunks.js'
import { indexOf, keyedColumnsOf, tableOf } from '../tables/schemas.js'
import type { Windows } from '../time/windows.js'
import { cutWindow, isTiling } from './window.js'

export interface WindowPlan {
  readonly windows: Windows
  readonly bounds: TimeRange
  readonly createEmpty: boolean
  readonly reduction: Reduction
  readonly timeSource: '_start' | '_stop'
}

/**
 * In `aggregateWindow`, Flux has a transformation of its own for these functions, and it differs at the edges. It ignores the values outside
 * the bounds, keeps empty tables, and never merges windows.
 */
export function isSumLike({ pushed }: Reduction): boolean {
  return pushed === 'count' || pushed === 'sum' || pushed === 'mean'
}

export function windowPushdown({ windows, reduction, createEmpty, timeSource }: WindowPlan): WindowAggregate | null {
  const { every, offset, location } = windows.shape
  if (reduction.pushed === null || reduction.column !== '_value') return null
  if (!isTiling(windows) || offset.months !== 0) return null
  return {
    kind: 'window',
    function: reduction.pushed,
    rules: location.zone === null && location.offsetNs === 0n && offset.ns >= 0n ? 'storage' : 'flux',
    everyNs: every.ns,
    everyMonths: every.months,
    offsetNs: offset.ns - location.offsetNs,
    zone: location.zone?.name ?? null,
    createsEmpty: createEmpty,
    timeSource,
    windowsIn: (range) => windows.within(range),
  }
}

/**
 * Each row has the start of its window as `_time`, and becomes a table with the bounds of that window.
 * The other columns keep their order.
 */
export function splitWindows({ windows, bounds }: Pick<WindowPlan, 'windows' | 'bounds'>): OperatorFactory {
  return perTable((table) => {
    const [timeIndex, valueIndex] = [indexOf(table, '_time'), indexOf(table, '_value')]
    const output = tableOf(keyedColumnsOf(table).toSpliced(timeIndex, 1))
    const place = indexOf(output, '_value')
    const [startIndex, stopIndex] = [indexOf(output, '_start'), indexOf(output, '_stop')]
    const noColumns: (Column | null)[] = output.schema.map(() => null)
    let next: { readonly index: bigint; readonly startNs: bigint } | undefined
    return {
      *add(chunk) {
        for (let row = 0; row < chunk.rowCount; row++) {
          const timeNs = cellAt(chunk, timeIndex, row) as bigint
          let range = next?.startNs === timeNs ? windows.at(next.index) : null
          // The clock may skip the next window.
          const isNext = range !== null && range.endNs > timeNs
          const index = isNext ? next!.index : windows.cover(timeNs).first
          range = cutWindow(isNext ? range! : windows.at(index), bounds)
          next = { index: index + 1n, startNs: range.endNs }
          const key = [...output.key]
          key[startIndex] = range.startNs
          key[stopIndex] = range.endNs
          const columns = noColumns.with(place, sliceColumn(chunk.columns[valueIndex]!, row, row + 1))
          yield { table: { schema: output.schema, key }, rowCount: 1, columns }
        }
      },
    }
  })
}
