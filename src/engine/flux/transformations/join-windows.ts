/**
 * `window(every: inf)` merges the tables of windows again. If they come from stored series, the windows of each series follow each
 * other in the order of time. They are then joined as they come, and the steps in between need not sort their tables.
 */

import type { TimeRange } from '../../domain/time-range.js'
import { keepingOrder, merging } from '../streams/operators.js'
import type { Operator, Stream, StreamMaker, Transformation } from '../streams/stream.js'
import type { Table } from '../table.js'
import { columnAt, conform } from '../tables/chunks.js'
import {
  boundColumns,
  dataColumn,
  haveSameColumns,
  indexOf,
  requireColumn,
  withKeyedColumns,
} from '../tables/schemas.js'
import { formOf } from './rewrites.js'
import { stampWindows, type TimeSource } from './window-pushdown.js'

/** `merge` is the `window(every: inf)` itself. */
export function joiningWindows(
  merge: Transformation,
  bounds: TimeRange,
  keepsEmpty: boolean,
): Transformation['rewrite'] {
  return (input, graph, site) => {
    const timeSource = formOf(input, 'stamp')?.column ?? null
    const windowed = timeSource === null ? input : input.inputs[0]
    const split = formOf(windowed, 'split')
    // Storage has computed a row for each window, so no table of a window is needed.
    if (split !== null && timeSource !== null) {
      const stamp = { ...keepingOrder(stampWindows(split, timeSource)), fusedSites: [windowed.site] }
      return graph.addTransformation([graph.addTransformation(windowed.inputs, stamp, input.site)], merge, site)
    }
    const unsorted = withoutSorts(windowed, graph)
    const start = merging(() => joinWindows(timeSource, bounds, keepsEmpty))
    const fusedSites = timeSource === null ? [] : [input.site]
    return unsorted && graph.addTransformation([unsorted], { ...merge, start, fusedSites }, site)
  }
}

/** Builds the steps from `window` on again. Returns null if one of them can change the keys, or mix the windows. */
function withoutSorts(stream: Stream, graph: StreamMaker): Stream | null {
  const { transformation, inputs, site } = stream
  const input = transformation?.makesWindowsInOrder
    ? inputs[0]
    : transformation?.keepsKeys && withoutSorts(inputs[0], graph)
  return input
    ? graph.addTransformation([input], { ...transformation!, order: 'kept', rewrite: undefined }, site)
    : null
}

/** With a `timeSource`, each row gets that bound of its window as `_time`. */
function joinWindows(timeSource: TimeSource | null, bounds: TimeRange, keepsEmpty: boolean): Operator {
  const changed = [...(timeSource === null ? [] : [dataColumn('_time', 'time')]), ...boundColumns(bounds)]
  let series: { readonly first: Table; readonly output: Table } | undefined
  return {
    add(chunk) {
      if (series === undefined || !isSameSeries(chunk.table, series.first)) {
        series = { first: chunk.table, output: withKeyedColumns(chunk.table, changed) }
        requireColumn(series.output, '_time', ['time'])
      }
      const times = columnAt(chunk, indexOf(chunk.table, timeSource ?? '_time'))
      return chunk.rowCount > 0 || keepsEmpty ? [conform(chunk, series.output, new Map([['_time', times]]))] : []
    },
  }
}

function isSameSeries({ schema, key }: Table, other: Table): boolean {
  const isBound = (index: number) => schema[index].name === '_start' || schema[index].name === '_stop'
  return haveSameColumns(schema, other.schema) && key.every((cell, i) => cell === other.key[i] || isBound(i))
}
