/**
 * `aggregateWindow` means: make a table for each window, apply `fn`, stamp the rows, and merge the windows again. If `fn` turns out to
 * add one plain aggregate, storage is offered the whole. If it declines, one transformation keeps a reducer for each window, and holds no rows.
 */

import { intersects, type TimeRange } from '../../domain/time-range.js'
import { sortListInSteps } from '../../domain/work/sort-in-steps.js'
import { pieceRows } from '../../domain/work/steps.js'
import { builtin, composed, evaluateText, streamValue } from '../declare/functions.js'
import { bool, callback, column, duration, named, or, stream, tables, timeColumn } from '../declare/parameters.js'
import { callFunction } from '../evaluate/evaluate.js'
import { scalar } from '../evaluate/value.js'
import { requireWithin } from '../limits.js'
import type { WindowAggregate } from '../storage-port.js'
import { merging, perTable } from '../streams/operators.js'
import type { OperatorFactory, Reducer, Reduction } from '../streams/stream.js'
import type { Cell } from '../table.js'
import { compareCells } from '../tables/cells.js'
import { chunkOf } from '../tables/chunks.js'
import { boundColumns, dataColumn, isInKey, requireColumn, withKeyedColumns } from '../tables/schemas.js'
import type { Windows } from '../time/windows.js'
import { bindReduction } from './aggregates.js'
import { cutWindow, planWindows, WINDOW_SHAPE, windowRuns, windowTransformation } from './window.js'

interface Plan {
  readonly windows: Windows
  readonly bounds: TimeRange
  readonly createEmpty: boolean
  readonly reduction: Reduction
  readonly timeSource: '_start' | '_stop'
}

const PARAMETERS = {
  tables,
  every: duration,
  fn: callback('<-', 'column'),
  ...WINDOW_SHAPE,
  column,
  timeSrc: named('_stop'),
  timeDst: timeColumn,
  createEmpty: or(bool, 'true'),
}
const MERGE_WINDOWS = `(if createEmpty then tables |> table.fill() else tables)
  |> duplicate(column: timeSrc, as: timeDst)
  |> window(every: inf, timeColumn: timeDst)`

const REDUCER_BYTES = 600

export const WINDOW_AGGREGATES = {
  aggregateWindow: builtin(
    'Applies `fn` to each window, and stamps the result with its end.',
    PARAMETERS,
    function* (args, evaluation) {
      const { tables: input, timeSrc, timeDst } = args
      const windowing = planWindows(args, input, evaluation.state)
      const { windows, bounds, createEmpty } = windowing
      const windowed = evaluation.addTransformation([input], windowTransformation(windowing))
      const applied = yield* callFunction(
        args.fn,
        new Map([['column', scalar('string', args.column)]]),
        streamValue(windowed),
        evaluation,
      )
      const { inputs, transformation } = stream.read(applied, evaluation.state)
      const reduction = inputs[0] === windowed ? transformation?.reduction : undefined
      if (
        reduction !== undefined &&
        windows !== null &&
        (isSumLike(reduction) || (!input.mixesBounds && isTiling(windows))) &&
        timeDst === '_time' &&
        (timeSrc === '_start' || timeSrc === '_stop')
      ) {
        const plan: Plan = { windows, bounds, createEmpty, reduction, timeSource: timeSrc }
        const start = merging(reduceWindows(plan), (table) => input.mixesBounds || isInKey(table, '_time'))
        return streamValue(
          evaluation.addTransformation([input], { start, pushdown: pushdownOf(plan), mixesBounds: false }),
        )
      }
      const variables = {
        tables: applied,
        createEmpty: scalar('boolean', createEmpty),
        timeSrc: scalar('string', timeSrc),
        timeDst: scalar('string', timeDst),
      }
      return yield* evaluateText(MERGE_WINDOWS, Object.entries(variables), evaluation)
    },
  ),
  timedMovingAverage: composed(
    'The mean over `period`, once in each `every`.',
    { tables, every: duration, period: duration, column },
    'tables |> aggregateWindow(every: every, period: period, column: column, fn: mean, createEmpty: false)',
  ),
}

/**
 * Flux has a transformation of its own for these functions, and it differs at the edges. It ignores the values outside the bounds, keeps empty
 * tables, and never merges windows.
 */
function isSumLike({ pushed }: Reduction): boolean {
  return pushed === 'count' || pushed === 'sum' || pushed === 'mean'
}

function isTiling({ shape: { every, period } }: Windows): boolean {
  return every.ns === period.ns && every.months === period.months
}

function pushdownOf({ windows, reduction, createEmpty, timeSource }: Plan): WindowAggregate | null {
  const { every, offset, location } = windows.shape
  if (reduction.pushed === null || reduction.column !== '_value') return null
  if (!isTiling(windows) || offset.months !== 0) return null
  return {
    kind: 'window',
    function: reduction.pushed,
    everyNs: every.ns,
    everyMonths: every.months,
    offsetNs: offset.ns - location.offsetNs,
    zone: location.zone?.name ?? null,
    createsEmpty: createEmpty,
    timeSource,
    windowsIn: (range) => windows.within(range),
  }
}

function reduceWindows({ windows, bounds, createEmpty, reduction, timeSource }: Plan): OperatorFactory {
  const tiedEnd = timeSource === '_start' && !isTiling(windows) ? windows.cover(bounds.startNs).end : null
  return perTable((table, memory) => {
    const timeIndex = requireColumn(table, '_time', ['time'])
    const { output: reduced, create, rowOf } = bindReduction(reduction, withKeyedColumns(table, boundColumns(bounds)))
    const output = withKeyedColumns(reduced, [dataColumn('_time', 'time')])
    const places = [...output.schema.keys()].filter((place) => !output.schema[place].isKey)
    const reducers = new Map<bigint, Reducer>()
    const reducerAt = (index: bigint): Reducer => {
      if (reducers.has(index)) return reducers.get(index)!
      requireWithin('distinct', reducers.size)
      memory.take(REDUCER_BYTES + 32 * places.length)
      return reducers.set(index, create()).get(index)!
    }
    return {
      *add(chunk) {
        for (const { index, from, to, isInBounds } of windowRuns(chunk, timeIndex, windows, bounds)) {
          if (isInBounds || !isSumLike(reduction)) reducerAt(index).add(chunk, from, to)
          else if (intersects(windows.at(index), bounds)) reducerAt(index)
          yield null
        }
      },
      *end() {
        const rows: Cell[][] = []
        const filled = yield* sortListInSteps([...reducers.keys()], compareCells)
        const indexes = mergeIndexes(filled, createEmpty ? windows.within(bounds) : [])
        for (const index of tiedEnd === null ? indexes : filledFirst(indexes, filled, tiedEnd)) {
          const cells = rowOf(reducers.get(index) ?? create())
          const timeNs = cutWindow(windows.at(index), bounds)[timeSource === '_start' ? 'startNs' : 'endNs']
          if (cells !== null || createEmpty)
            rows.push(
              places.map((place) => (output.schema[place].name === '_time' ? timeNs : (cells?.[place] ?? null))),
            )
          yield rows.length >= pieceRows(places.length) ? chunkOf(output, rows.splice(0)) : null
        }
        if (rows.length > 0 || isSumLike(reduction)) yield chunkOf(output, rows)
      },
    }
  })
}

/** The windows before `tiedEnd` are all stamped with the start of the range. Of those, Flux lists the ones with rows first. */
function* filledFirst(indexes: Iterable<bigint>, filled: readonly bigint[], tiedEnd: bigint): Generator<bigint> {
  const moved = filled.filter((index) => index < tiedEnd)
  yield* moved
  let next = 0
  for (const index of indexes) {
    if (index === moved[next]) next++
    else yield index
  }
}

/** The union of two ascending lists. */
function* mergeIndexes(filled: readonly bigint[], all: Iterable<{ readonly index: bigint }>): Generator<bigint> {
  let next = 0
  for (const { index } of all) {
    for (; next < filled.length && filled[next] <= index; next++) if (filled[next] < index) yield filled[next]
    yield index
  }
  yield* filled.slice(next)
}
