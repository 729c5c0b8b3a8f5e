/**
 * Combines aggregates into those of their group. That is needed where a SELECT cannot group: across fields and measurements, and for a
 * selector, whose row keeps the tags of its own series.
 */

import { compareBytewise } from '../domain/collections/compare-bytewise.js'
import { emptyColumn } from '../domain/columns/empty-column.js'
import { HyperbyteError } from '../domain/errors.js'
import { sortListInSteps } from '../domain/work/sort-in-steps.js'
import { PIECE_ROWS, type Steps } from '../domain/work/steps.js'
import type { PushedFunction } from '../flux/storage-port.js'
import type { Series } from '../query/operators/rows.js'
import type { Pace } from '../query/pace.js'
import { collision, groupIdOf, type Labels } from './table-layout.js'

/** One point for each window with values, or one for the whole range. */
export interface GroupPoints {
  readonly labels: Labels
  readonly points: Series
  /** The length of its windows; 0 for months, and without windows. */
  readonly intervalNs: bigint
  /** After a fold of a selector: the series of each point, and the labels that any series has. */
  readonly origins?: readonly Labels[]
  readonly labelNames?: ReadonlySet<string>
}

export interface Fold {
  readonly function: PushedFunction
  readonly hasWindows: boolean
  readonly groupColumns: readonly string[]
}

export function isSelector(name: PushedFunction): boolean {
  return name !== 'count' && name !== 'sum' && name !== 'mean'
}

export function byteCountOf({ count, column }: Series): number {
  const textBytes = column.type === 'string' ? column.values.reduce((sum, text) => sum + text.length, 0) : 0
  return 600 + 32 * count + textBytes
}

/** A group may have only one `mean`. */
export async function* foldGroups(
  parts: AsyncIterable<GroupPoints>,
  fold: Fold,
  pace: Pace,
): AsyncGenerator<GroupPoints> {
  const groups = new Map<string, GroupPoints>()
  const memory = pace.memory.open()
  try {
    for await (const part of parts) {
      const id = groupIdOf(part.labels, fold.groupColumns)
      const known = groups.get(id)
      const folded = known === undefined ? begin(part, fold) : await pace.run(merge(known, part, fold))
      memory.take(byteCountOf(folded.points) - (known === undefined ? 0 : byteCountOf(known.points)))
      groups.set(id, folded)
    }
    for (const id of await pace.run(sortListInSteps([...groups.keys()], compareBytewise))) yield groups.get(id)!
  } finally {
    memory.release()
  }
}

function begin(part: GroupPoints, fold: Fold): GroupPoints {
  const names = [...part.labels.keys()]
  if (!isSelector(fold.function))
    return { labelNames: new Set(names.filter((name) => fold.groupColumns.includes(name))), ...part }
  return { labelNames: new Set(names), origins: new Array<Labels>(part.points.count).fill(part.labels), ...part }
}

/** A two-way merge by window. */
function* merge(known: GroupPoints, part: GroupPoints, fold: Fold): Steps<GroupPoints> {
  const [a, b] = [known.points, part.points]
  if (a.column.type !== b.column.type) throw collision(a.column.type, b.column.type)
  if (known.intervalNs !== part.intervalNs)
    throw new HyperbyteError(
      'invalid',
      'only a rollup has some series of this group; use windows that are a multiple of its interval',
    )
  const times = new BigInt64Array(a.count + b.count)
  const column = emptyColumn(a.column.type, times.length)
  const origins: Labels[] = []
  let count = 0
  for (let i = 0, j = 0; i < a.count || j < b.count; count++) {
    const hasA = i < a.count && (j === b.count || !fold.hasWindows || a.times[i] <= b.times[j])
    const hasB = j < b.count && (i === a.count || !fold.hasWindows || b.times[j] <= a.times[i])
    const isB = !hasA || (hasB && isBetter(fold, a, i, b, j))
    times[count] = isB ? b.times[j] : a.times[i]
    column.values[count] = isB ? b.column.values[j] : a.column.values[i]
    if (known.origins !== undefined) origins.push(isB ? part.labels : known.origins[i])
    // Both are numbers or both bigints, and the array wraps a sum of integers.
    else if (hasA && hasB) column.values[count] = (a.column.values[i] as number) + (b.column.values[j] as number)
    if (hasA) i++
    if (hasB) j++
    if (count % PIECE_ROWS === PIECE_ROWS - 1) yield null
  }
  const points = { count, times, column, auxiliary: [] }
  if (known.origins === undefined) return { ...known, points }
  return { ...known, points, origins, labelNames: new Set([...known.labelNames!, ...part.labels.keys()]) }
}

/** Within a window, the rows of a group are in the order of their series. Only a bare `first` or `last` chooses by time, as in InfluxDB. */
function isBetter({ function: name, hasWindows }: Fold, a: Series, i: number, b: Series, j: number): boolean {
  if (name === 'min') return b.column.values[j] < a.column.values[i]
  if (name === 'max') return b.column.values[j] > a.column.values[i]
  if (name === 'first') return !hasWindows && b.times[j] < a.times[i]
  return name === 'last' && (hasWindows || b.times[j] >= a.times[i])
}
