/** Computes a pushed aggregate or selector as the calls of a SELECT, so that rollups, DuckDB and ClickHouse serve it. */

import { HyperbyteError } from '../domain/errors.js'
import type { Operation, Tolerance } from '../flux/storage-port.js'
import type { Chunks } from '../flux/table.js'
import { formatDuration } from '../influxql/duration.js'
import { bucketCount } from '../query/operators/window.js'
import type { SelectPlan } from '../query/plan/select-plan.js'
import { printSeam, type Rollup } from '../query/rollups/rollup.js'
import { computeCalls, planRouted } from '../query/run-select.js'
import { byteCountOf, foldGroups, type GroupPoints, isSelector } from './fold-groups.js'
import type { Read } from './read-points.js'
import { runsOf, type SelectedField, selectOf } from './selection.js'
import { labelsOf, TableMaker } from './table-layout.js'
import { timeDimensionOf, WindowGrid, windowOf } from './window-grid.js'

export type Aggregate = Extract<Operation, { kind: 'aggregate' | 'window' }>

/** One SELECT computes several fields, but their tables follow each other. So many points may wait for that. */
const WAITING_POINTS_MAX = 500_000

export async function* readAggregates(read: Read, aggregate: Aggregate, tolerance: Tolerance): Chunks {
  const { pace, request } = read.context
  const { groupColumns, range } = read.selection
  const hasWindows = aggregate.kind === 'window'
  const totals = aggregate.function === 'mean' && groupColumns !== null ? 'group-means' : 'totals'
  const kind = hasWindows || isSelector(aggregate.function) ? 'points' : totals
  const parts = computeFields(read, aggregate, tolerance.allowsWiderWindows)
  const groups =
    groupColumns === null ? parts : foldGroups(parts, { function: aggregate.function, hasWindows, groupColumns }, pace)
  const tables = new TableMaker(read.selection)
  const grids = new Map<bigint, WindowGrid>()
  const memory = pace.memory.open()
  try {
    for await (const group of groups) {
      const { labels, labelNames, points, origins, intervalNs } = group
      const chunkOf = tables.open(labels, { kind, values: [{ name: '_value', type: points.column.type }], labelNames })
      if (!hasWindows) {
        if (group.rollup !== undefined && !tolerance.allowsRoundedTimes) throw roundedTimeError(aggregate, group.rollup)
        yield chunkOf({ rowCount: 1, times: points.times, columns: [points.column], labels: origins?.[0] })
        continue
      }
      if (!grids.has(intervalNs)) {
        const grid = new WindowGrid(
          aggregate,
          { ...windowOf(aggregate), ...(intervalNs > 0n && { intervalNs }) },
          range,
        )
        grids.set(intervalNs, await pace.run(grid.prepare(request.limits.maxSelectBuckets, memory)))
      }
      for (const rows of grids.get(intervalNs)!.rowsOf(group)) yield chunkOf(rows)
    }
  } finally {
    memory.release()
  }
}

interface Batch {
  readonly fields: readonly SelectedField[]
  readonly tagKeys: readonly string[]
  readonly plan: SelectPlan
}

const plannedBatches = new WeakMap<Read, readonly Batch[]>()

/** Plans all SELECTs of a later `readAggregates` now. */
export async function planAggregates(read: Read, aggregate: Aggregate): Promise<void> {
  const batches: Batch[] = []
  for await (const batch of planBatches(read, aggregate)) batches.push(batch)
  plannedBatches.set(read, batches)
}

async function* planBatches(read: Read, aggregate: Aggregate): AsyncGenerator<Batch> {
  const { selection, context } = read
  const window = aggregate.kind === 'window' ? aggregate : undefined
  const groupColumns = isSelector(aggregate.function) ? null : selection.groupColumns
  for (const fields of batchFields(read, aggregate)) {
    const tagKeys = fields[0].tagKeys.filter((key) => groupColumns?.includes(key) ?? true)
    const clauses = {
      function: aggregate.function,
      tagKeys,
      time: window && timeDimensionOf(window),
      timeZone: window?.zone,
    }
    yield { fields, tagKeys, plan: await planRouted(selectOf(fields, selection.range, clauses), context) }
  }
}

async function* computeFields(
  read: Read,
  aggregate: Aggregate,
  allowsWiderWindows: boolean,
): AsyncGenerator<GroupPoints> {
  const { context, moment } = read
  const window = aggregate.kind === 'window' ? aggregate : undefined
  const memory = context.pace.memory.open()
  try {
    for await (const { fields, tagKeys, plan } of plannedBatches.get(read) ?? planBatches(read, aggregate)) {
      const intervalNs = plan.window !== null && 'intervalNs' in plan.window ? plan.window.intervalNs : 0n
      if (window !== undefined && intervalNs !== window.everyNs && !allowsWiderWindows) {
        const [asked, possible] = [window.everyNs, intervalNs].map(formatDuration)
        throw new HyperbyteError(
          'invalid',
          `windows of ${asked} need raw points, but only a rollup has a part of this range; use every: ${possible}`,
        )
      }
      const waiting = fields.map((): GroupPoints[] => [])
      const scan = await context.pace.run(moment.scanOf(plan, fields[0]))
      const rollup = scan !== null && isLoneSelector(aggregate) ? plan.rollups?.get(scan.request.table) : undefined
      for await (const { values, series } of scan === null ? [] : await computeCalls(plan, [scan], context)) {
        for (const [call, points] of series.entries()) {
          if (points.count === 0) continue
          const isRounded = rollup !== undefined && points.times[0] < rollup.seamNs
          const part = {
            labels: labelsOf(fields[call], tagKeys, values),
            points,
            intervalNs,
            rollup: isRounded ? rollup : undefined,
          }
          if (call === 0) yield part
          else {
            memory.take(byteCountOf(points))
            waiting[call].push(part)
          }
        }
      }
      for (const parts of waiting) yield* parts
      memory.release()
    }
  } finally {
    memory.release()
  }
}

function isLoneSelector(aggregate: Aggregate): boolean {
  return aggregate.kind === 'aggregate' && isSelector(aggregate.function)
}

function roundedTimeError(aggregate: Aggregate, rollup: Rollup): HyperbyteError {
  const problem = `a later step uses the time of ${aggregate.function}(), which needs raw points`
  return new HyperbyteError(
    'invalid',
    `${problem}; ${printSeam(rollup)}; use aggregateWindow, or drop the column _time first`,
  )
}

/** A selector gives the time of its point only if it is the one call of its SELECT. */
function* batchFields(
  { selection: { range }, fields, context }: Read,
  aggregate: Aggregate,
): Generator<SelectedField[]> {
  const isAlone = isLoneSelector(aggregate)
  const windowCount =
    aggregate.kind === 'window' ? Number(bucketCount(windowOf(aggregate), range.startNs, range.endNs - 1n)) : 1
  for (const run of runsOf(fields, (field) => (isAlone ? field : field.selectKey))) {
    const { database, measurement } = run[0].table
    const seriesCount = run.length === 1 ? 1 : context.catalog.seriesIndex(database).ordinalsOf(measurement).length
    // A table costs as much as twenty of its points.
    const size = 1 + Math.floor(WAITING_POINTS_MAX / (seriesCount * (windowCount + 20)))
    for (let from = 0; from < run.length; from += size) yield run.slice(from, from + size)
  }
}
