/**
 * fill(): makes values for the buckets in which a call has no point. The points of a series are placed on the grid of
 * all buckets in the query's time range. Any stretch of the grid can be made separately, so a long answer is made frame
 * by frame. Where other functions fill with null, count fills with 0, as in influxd 1.12.4.
 */

import { firstNotBelow } from '../../domain/collections/first-not-below.js'
import { toInteger, toUnsigned } from '../../domain/columns/cast-column.js'
import { type Column, isValid, setValid, validityWordCount } from '../../domain/columns/column.js'
import { emptyColumn } from '../../domain/columns/empty-column.js'
import type { Pieces } from '../../domain/work/steps.js'
import type { FillMode } from '../../influxql/ast.js'
import type { BucketGrid } from './bucket-grid.js'
import { gatherColumn } from './column-slice.js'
import { type Series, seriesPieces } from './rows.js'

/** A stretch of the grid, and the point of a series in each of its buckets. */
interface GridStretch {
  readonly grid: BucketGrid
  readonly from: number
  readonly times: BigInt64Array
  /** The index of the point in each bucket, or -1. */
  readonly points: Int32Array
}

/**
 * Places the points of series on a grid. Calls whose points share one array of times, as those from storage do, also
 * share the result.
 */
export type GridLayer = (times: BigInt64Array, grid: BucketGrid, from: number, to: number) => GridStretch

export function makeGridLayer(): GridLayer {
  let known: { readonly source: BigInt64Array; readonly firstNs: bigint; readonly stretch: GridStretch } | null = null
  return (times, grid, from, to) => {
    const isKnown =
      known !== null &&
      known.source === times &&
      known.firstNs === grid.firstNs &&
      known.stretch.from === from &&
      known.stretch.points.length === to - from
    if (!isKnown) known = { source: times, firstNs: grid.firstNs, stretch: stretchGrid(times, grid, from, to) }
    return known!.stretch
  }
}

/** Makes buckets `[from, to)` of the grid for series whose points have these times. */
function stretchGrid(times: BigInt64Array, grid: BucketGrid, from: number, to: number): GridStretch {
  const count = to - from
  const starts = new BigInt64Array(count)
  for (let i = 0; i < count; i++) starts[i] = grid.timeAt(from + i)
  const points = new Int32Array(count).fill(-1)
  for (let point = from === 0 ? 0 : lastPointBefore(times, grid, from) + 1; point < times.length; point++) {
    const index = grid.indexOf(point)
    if (index >= to) break
    if (index >= from) points[index - from] = point
  }
  return { grid, from, times: starts, points }
}

export interface FillContext {
  /** The calls of a group share it. */
  readonly layOnGrid: GridLayer
  /** The most rows of one piece. */
  readonly rowCountMax: number
}

/** Returns buckets `[from, to)` of the grid, with the points of `series` and filled values between them. */
export function* filledPoints(
  series: Series,
  grid: BucketGrid,
  { from, to }: { readonly from: number; readonly to: number },
  fill: FillMode,
  { layOnGrid, rowCountMax }: FillContext,
): Pieces<Series> {
  // Every bucket has a point.
  if (series.count === grid.count) return yield* seriesPieces(series, { from, to }, rowCountMax)
  for (let start = from; start < to; start += rowCountMax) {
    const stretch = layOnGrid(series.times, grid, start, Math.min(start + rowCountMax, to))
    yield {
      count: stretch.points.length,
      times: stretch.times,
      column: FILL[fill.kind](series, stretch, fill),
      auxiliary: series.auxiliary.map((column) => gatherColumn(column, stretch.points)),
    }
  }
}

type Fill = (series: Series, stretch: GridStretch, fill: FillMode) => Column

const FILL = {
  null: (series, { points }) => gatherColumn(series.column, points),
  none: (series, { points }) => gatherColumn(series.column, points),
  number: fillNumber,
  previous: fillPrevious,
  linear: fillLinear,
} satisfies Record<FillMode['kind'], Fill>

function fillNumber(series: Series, { points }: GridStretch, fill: FillMode): Column {
  return fillAbsent(gatherColumn(series.column, points), points, fill)
}

/**
 * Writes the number of fill(number) into rows without a point, in place. `points` has the point of each row; -1 = none.
 */
export function fillAbsent(column: Column, points: Int32Array, fill: FillMode): Column {
  if (fill.kind !== 'number' || column.validity === null) return column
  const value = castNumber(fill.value, column.type)
  for (let i = 0; i < points.length; i++) {
    if (points[i] >= 0) continue
    column.values[i] = value
    setValid(column.validity, i)
  }
  return column
}

/** Converts the number to `type`. For strings it returns '' and for booleans false, as influxd does. */
export function castNumber(value: number | bigint, type: Column['type']): number | bigint | string {
  switch (type) {
    case 'float':
      return Number(value)
    case 'string':
      return ''
    case 'boolean':
      return 0
    case 'unsigned':
      return toUnsigned(value)
    default:
      return toInteger(value)
  }
}

function fillPrevious(series: Series, { grid, from, points }: GridStretch): Column {
  const sources = points.slice()
  let last = points[0] >= 0 ? points[0] : lastPointBefore(series.times, grid, from)
  for (let i = 0; i < sources.length; i++) {
    if (sources[i] >= 0) last = sources[i]
    else sources[i] = last
  }
  return gatherColumn(series.column, sources)
}

/** Returns the point in the latest bucket before grid index `from`, or -1. */
function lastPointBefore(times: BigInt64Array, grid: BucketGrid, from: number): number {
  return firstNotBelow((point) => grid.indexOf(point), 0, times.length, from) - 1
}

/** Only numbers are interpolated. Next to a null point, the gap stays null. */
function fillLinear(series: Series, { grid, from, points, times }: GridStretch): Column {
  const { column } = series
  const out = emptyColumn(column.type, points.length)
  const validity = new Uint32Array(validityWordCount(points.length))
  let previous = points[0] >= 0 ? points[0] : lastPointBefore(series.times, grid, from)
  for (let i = 0; i < points.length; i++) {
    if (points[i] >= 0) previous = points[i]
    const value = points[i] >= 0 ? valueAt(column, previous) : interpolate(series, previous, times[i], grid)
    if (value === null) continue
    out.values[i] = value
    setValid(validity, i)
  }
  return { ...out, validity } as Column
}

function valueAt(column: Column, point: number): number | bigint | string | null {
  return isValid(column.validity, point) ? column.values[point] : null
}

/** Returns the value in the bucket at `timeNs`, between the point `previous` and the next one. */
function interpolate(series: Series, previous: number, timeNs: bigint, grid: BucketGrid) {
  const { column, times } = series
  const next = previous + 1
  if (previous < 0 || next >= series.count || column.type === 'string' || column.type === 'boolean') return null
  if (!isValid(column.validity, previous) || !isValid(column.validity, next)) return null
  const width = grid.stepsBetween(times[previous], times[next])
  const distance = grid.stepsBetween(times[previous], timeNs)
  if (column.type === 'float') {
    const slope = (column.values[next] - column.values[previous]) / width
    return slope * distance + column.values[previous]
  }
  const [from, to] = [column.values[previous], column.values[next]]
  // influxd computes in floats, which round larger integers.
  if (Number.isSafeInteger(Number(from)) && Number.isSafeInteger(Number(to)))
    return toInteger((Number(to - from) / width) * distance + Number(from))
  return (from * BigInt(width) + (to - from) * BigInt(distance)) / BigInt(width)
}
