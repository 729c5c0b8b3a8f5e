/** Copies the rows of a slice that pass a filter. Of the other rows, only the fields of the filter are read. */

import type { Column } from '../../domain/columns/column.js'
import { takeTimes, takeValues } from '../../domain/columns/take-values.js'
import { mapColumnsInSteps, type Steps } from '../../domain/work/steps.js'
import type { Expr } from '../../influxql/ast.js'
import type { VarRef } from '../../influxql/walk-expr.js'
import { compileRowCondition, findPassing } from '../../query/operators/row-condition.js'
import { referredField, type ScanRequest } from '../../query/scan.js'
import { columnOf, type RowSlice, segmentOf, timesIn } from './row-slice.js'
import type { SeriesSegment } from './series-segment.js'

/** Returns the output fields, or null when no row passes. */
export function* filterSlice(
  slice: RowSlice,
  filter: Expr,
  { fields, outputFieldCount }: ScanRequest,
): Steps<SeriesSegment | null> {
  const read: Column[] = []
  const lookUp = (reference: VarRef): Column | null => {
    const index = referredField(fields, reference)
    return index < 0 ? null : (read[index] ??= columnOf(slice, index, fields[index]))
  }
  const kept = yield* findPassing(slice.to - slice.from, compileRowCondition(filter, lookUp, 'missing'))
  if (kept.length === 0) return null
  const outputs = fields.slice(0, outputFieldCount)
  if (kept.length === slice.to - slice.from)
    return { times: timesIn(slice), columns: outputs.map((field, i) => read[i] ?? columnOf(slice, i, field)) }
  const first = kept[0]
  const hull = segmentOf({ ...slice, from: slice.from + first, to: slice.from + kept.at(-1)! + 1 }, outputs)
  if (kept.length === hull.times.length) return hull
  return yield* takeRows(
    hull,
    kept.map((row) => row - first),
  )
}

function* takeRows({ times, columns }: SeriesSegment, kept: readonly number[]): Steps<SeriesSegment> {
  return {
    times: takeTimes(times, kept),
    columns: yield* mapColumnsInSteps(columns, kept.length, (column) => takeValues(column, kept)),
  }
}
