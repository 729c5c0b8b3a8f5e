/**
 * fill(prior): gives the first bucket of each group the last point before the range, unless the bucket has a value. The rest is
 * fill(previous). Storage finds a last point in the nearest file that has the series, and reads no others.
 */

import { castColumn } from '../../domain/columns/cast-column.js'
import { HyperbyteError } from '../../domain/errors.js'
import type { FieldType } from '../../domain/field-type.js'
import { ALL_TIME, earlier, floorToInterval } from '../../domain/time-range.js'
import { PIECE_ROWS, type Steps } from '../../domain/work/steps.js'
import type { Series } from '../operators/rows.js'
import { SeriesBuilder } from '../operators/series-builder.js'
import { bucketStart } from '../operators/window.js'
import type { SelectPlan } from '../plan/select-plan.js'
import type { TableScan } from '../plan/table-scan.js'
import { inRollup, type PartialCall } from '../rollups/partial-calls.js'
import { printSeam, tableIn } from '../rollups/rollup.js'
import type { SelectContext } from '../select-context.js'
import type { GroupCalls } from './group-calls.js'
import { type CallsRead, readCalls, withEachGroup } from './read-calls.js'

/** By group: for each ref, a series with one point or none. */
type Priors = Map<GroupCalls['values'], readonly Series[]>

const PRIOR_BYTES = 400

/** `readRange` computes the plan's own calls. */
export async function* withPriorValues(
  plan: SelectPlan,
  scan: TableScan,
  readRange: () => Promise<AsyncIterable<GroupCalls>>,
  context: SelectContext,
): AsyncGenerator<GroupCalls> {
  const { pace } = context
  const name = scan.request.table.measurement
  const firstNs = bucketStart(plan.window!, plan.range.startNs)
  const memory = pace.memory.open()
  try {
    memory.take(scan.groups.length * plan.refs.length * PRIOR_BYTES)
    const priors = await readPriors(plan, scan, context)
    for await (const [values, own] of withEachGroup(scan.groups, await readRange())) {
      const prior = priors.get(values)
      const series = prior === undefined ? own : await pace.run(prepend(plan, firstNs, prior, own))
      if (series !== null) yield { name, values, series }
    }
  } finally {
    memory.release()
  }
}

/** Looks in the raw points, and then in each rollup for the groups that still lack a value. */
async function readPriors(plan: SelectPlan, scan: TableScan, context: SelectContext): Promise<Priors> {
  const { table } = scan.request
  const endNs = plan.range.startNs
  const rollups = context.catalog.rollupsOf(table.database, table.retentionPolicy)
  const calls = plan.refs.map((ref): PartialCall => {
    const type: FieldType = ref.kind === 'field' ? ref.type : 'string'
    return { function: 'last', field: ref.name, type, lookBack: 0 }
  })
  const priors: Priors = new Map()
  const lookUp = (read: CallsRead, groups: TableScan['groups']) =>
    readCalls({ ...plan, window: null, range: read.range, isLoneSelector: false }, read, groups, context)
  const raw = { table, range: { startNs: rollups[0]?.seamNs ?? ALL_TIME.startNs, endNs }, calls }
  for await (const { values, series } of lookUp(raw, scan.groups)) priors.set(values, series)
  for (const rollup of rollups) {
    const lacking = scan.groups.filter(({ values }) => priors.get(values)?.some(({ count }) => count === 0) ?? true)
    const filtered = new Set(
      lacking.flatMap(({ values, parts }) => (parts.some(({ filter }) => filter) ? [values] : [])),
    )
    const groups = lacking.map(({ values, parts }) => ({
      values,
      parts: parts.map(({ series }) => ({ series, filter: null })),
    }))
    const range = { ...ALL_TIME, endNs: earlier(floorToInterval(endNs, rollup.intervalNs), rollup.seamNs) }
    const read = { table: tableIn(rollup, table), range, calls: calls.map(inRollup) }
    for await (const { values, series } of lookUp(read, groups)) {
      if (filtered.has(values)) {
        throw new HyperbyteError(
          'invalid',
          `fill(prior) with a condition on fields needs raw points; ${printSeam(rollup)}`,
        )
      }
      const known = priors.get(values)
      priors.set(values, known?.map((each, i) => (each.count > 0 ? each : series[i])) ?? series)
    }
  }
  return priors
}

function* prepend(
  plan: SelectPlan,
  firstNs: bigint,
  priors: readonly Series[],
  own: readonly Series[] | null,
): Steps<Series[]> {
  const all: Series[] = []
  for (const [i, { input, type }] of plan.calls.entries()) {
    const [prior, series] = [priors[input.ref], own?.[i]]
    const count = series?.count ?? 0
    if (prior.count === 0 || (count > 0 && series!.times[0] <= firstNs)) {
      all.push(series ?? prior)
      continue
    }
    const longer = new SeriesBuilder(type, [], count + 1)
    longer.append(firstNs, castColumn(prior.column, type, 1).values[0])
    for (let point = 0; point < count; point++) {
      longer.append(series!.times[point], series!.column.values[point])
      if (point % PIECE_ROWS === PIECE_ROWS - 1) yield null
    }
    all.push(longer.finish())
  }
  return all
}
