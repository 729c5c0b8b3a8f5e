/**
 * Rules that replace a transformation and those before it by something cheaper, with the same tables. Each returns null if its input has
 * another form. The replaced streams stay valid, and run only if something else reads them.
 */

import type { Operation } from '../storage-port.js'
import { type Fold, folding } from '../streams/folding.js'
import { perTable } from '../streams/operators.js'
import type {
  Form,
  OperatorFactory,
  Reduction,
  RowOrder,
  Stream,
  StreamMaker,
  Transformation,
} from '../streams/stream.js'
import { firstRows } from './first-rows.js'
import { isSumLike, splitWindows, windowPushdown } from './window-pushdown.js'

type Rewrite = NonNullable<Transformation['rewrite']>

/** `group |> sum` keeps a state for each group. `narrowing` must hold for each series of a `group()` that merges all. */
export function afterGroup(fold: Fold, more: Omit<Transformation, 'start'> = {}): Rewrite {
  return (input, graph, site) => {
    const group = formOf(input, 'group')
    if (group === null) return null
    const narrowing = group.columns?.length === 0 ? (more.narrowing ?? null) : null
    return graph.fuse(input, { ...more, narrowing, order: 'own', start: folding(group.isKey, fold) }, site)
  }
}

/** As in Flux, only the last of several groups in a row counts. */
export function replacingGroup(group: Transformation): Rewrite {
  return (input, graph, site) => {
    const before = input.operation?.kind === 'group' ? input.origin : formOf(input, 'group') && input.inputs[0]
    return before ? graph.addTransformation([before], group, site) : null
  }
}

/** `sort |> limit` keeps only the first `count` rows. `cut` is the `limit` itself. */
export function afterSort(count: number, cut: OperatorFactory): Rewrite {
  return (input, graph, site) => {
    const order = formOf(input, 'sort')?.order
    if (order === undefined) return null
    const fold = firstRows(order, count)
    const narrowing = narrowingOf(order, count)
    const rewrite = afterGroup(fold, { narrowing, times: input.transformation!.times, fusedSites: [input.site] })
    const first = graph.fuse(
      input,
      { start: perTable(fold.start), order: 'kept', times: 'passed', narrowing, rewrite },
      site,
    )
    return graph.addTransformation([first], { start: cut, order: 'kept', times: 'passed' }, site)
  }
}

function narrowingOf({ columns, isDescending }: RowOrder, count: number): Operation | null {
  return columns[0] === '_time' ? { kind: isDescending ? 'newest' : 'limit', count } : null
}

/**
 * Storage computes `window |> mean` as it does `aggregateWindow`. It does not for a selector, whose row keeps its own time here.
 * Where InfluxDB's storage computes the windows, they come series by series.
 */
export function afterWindow(reduction: Reduction, reduce: Transformation): Rewrite {
  return (input, graph, site) => {
    const window = formOf(input, 'window')
    const operation = window && windowPushdown({ ...window, reduction, timeSource: '_start' })
    if (!window || !operation) return null
    const [points] = input.inputs
    const order = operation.rules === 'storage' && points.source?.isInStorage ? 'kept' : undefined
    if (isSumLike(reduction)) {
      const pushed = graph.pushDown(points, operation)
      const form = { kind: 'split', windows: window.windows, bounds: window.bounds } as const
      const split: Transformation = {
        start: splitWindows(form),
        form,
        order,
        makesWindowsInOrder: true,
        mixesBounds: true,
      }
      return pushed && graph.addTransformation([pushed], split, site)
    }
    if (order === undefined) return null
    const windows = graph.addTransformation([points], { ...input.transformation!, order }, input.site)
    return graph.addTransformation([windows], { order, ...reduce }, site)
  }
}

/** `distinct` of a tag, or of the result of `keys`, needs no points. */
export function fromIndex(column: string, distinct: OperatorFactory): Rewrite {
  return (input, graph, site) => {
    const names = column === '_value' ? listKeys(input, graph) : listValues(input, column, graph)
    if (names !== null || isOfPoints(column)) return names
    const narrowed = withOnlyKeys(input, true, graph)
    return narrowed && graph.addTransformation([narrowed], { start: distinct }, site)
  }
}

/** `keys() |> keep(columns: ["_value"])` */
function listKeys(input: Stream, graph: StreamMaker): Stream | null {
  const [keys] = input.inputs
  const isList = keepsOnly(input, '_value') && formOf(keys, 'keys')?.column === '_value'
  return isList ? graph.pushDown(keys.inputs[0], { kind: 'names', column: null }) : null
}

/** `keep(columns: [TAG]) |> group()` */
function listValues(input: Stream, column: string, graph: StreamMaker): Stream | null {
  const [keep] = input.inputs
  const isList = formOf(input, 'group')?.columns?.length === 0 && keepsOnly(keep, column)
  return isList ? graph.pushDown(keep.inputs[0], { kind: 'names', column }) : null
}

/** Builds a chain of `keep` and `group` again, over one row for each series. */
function withOnlyKeys(stream: Stream, needsFields: boolean, graph: StreamMaker): Stream | null {
  if (stream.source !== null) return graph.pushDown(stream, { kind: 'keys', needsFields })
  const kept = formOf(stream, 'keep')?.columns
  if (kept === undefined && (formOf(stream, 'group')?.columns?.some(isOfPoints) ?? true)) return null
  const input = withOnlyKeys(stream.inputs[0], kept?.includes('_field') ?? true, graph)
  return input && graph.addTransformation([input], stream.transformation!, stream.site)
}

function isOfPoints(column: string): boolean {
  return column === '_time' || column === '_value'
}

function keepsOnly(stream: Stream, column: string): boolean {
  const columns = formOf(stream, 'keep')?.columns
  return columns?.length === 1 && columns[0] === column
}

export function formOf<Kind extends Form['kind']>({ transformation }: Stream, kind: Kind) {
  return transformation?.form?.kind === kind ? (transformation.form as Extract<Form, { kind: Kind }>) : null
}
