/**
 * The status of materialized views. One that fails is a warning. One with many waiting buckets is a notice, which shows its progress.
 * So is a closed rollup, because its raw policy grows without a limit.
 */

import { formatTime, quoteName } from '../../engine/client.ts'
import type { Engine } from '../../engine/index.ts'
import { count, type JsonOf, listOf, object, optional, text } from '../documents/read-json.ts'
import { counted, formatBytes } from '../text/format-number.ts'
import { metricGroup } from './metric-group.ts'
import type { Problem, Section, SectionSources } from './section.ts'

/** A few buckets wait after each late write. */
const NOTICED_BUCKET_COUNT = 100

const readView = object({
  database: text,
  name: text,
  bucketsWaiting: count,
  lastError: optional(text),
  /** Raw values that wait for ON CONFLICT. `lastError` then ends with the choices. */
  disputedValues: count,
  /** Expired raw data that stays until the view has computed it. */
  heldShardGroups: count,
  heldBytes: count,
  keptRows: listOf(object({ from: text, to: text })),
  closedAt: optional(text),
})

type ViewState = JsonOf<typeof readView>

const metrics = [
  metricGroup(['database', 'view'], visibleViews, {
    view_buckets_waiting: ['Buckets that the materialized view has to compute.', (view) => view.waitingCount],
    view_complete_timestamp_seconds: [
      'Each bucket before this time is computed, waiting or frozen; 0 before the first run.',
      (view) => Number((view.completeNs ?? 0n) / 1_000_000_000n),
    ],
    view_failing: ['1 while the view has an error, else 0.', (view) => view.error !== null],
    view_held_bytes: [
      'Files of expired raw data that stay until the view has computed them.',
      (view) => view.heldByteCount,
    ],
  }),
]

export const viewSection = {
  title: 'Materialized views',
  scope: 'database',
  read: listOf(readView),
  measure,
  metrics,
  reasons,
  notices,
  places: {
    view_fails: ['view_fails', 'log'],
    view_behind: ['view_behind', 'log'],
    rollup_closed: ['rollup_closed', 'log'],
  },
} satisfies Section<readonly ViewState[]>

function visibleViews({ engine, isVisible }: SectionSources<unknown>) {
  return engine.views.list().flatMap((view) => (isVisible(view.database) ? { view: view.name, ...view } : []))
}

function measure(engine: Engine): ViewState[] | null {
  const views = engine.views.list().map((view) => ({
    database: view.database,
    name: view.name,
    bucketsWaiting: view.waitingCount,
    lastError: view.error,
    disputedValues: view.disputedCount,
    heldShardGroups: view.heldGroupCount,
    heldBytes: view.heldByteCount,
    keptRows: view.keptRanges.map(({ startNs, endNs }) => ({ from: formatTime(startNs), to: formatTime(endNs) })),
    closedAt: view.closedNs === null ? null : formatTime(view.closedNs),
  }))
  return views.length === 0 ? null : views
}

function reasons(views: readonly ViewState[]): Problem[] {
  return views.flatMap((view) => {
    if (view.lastError === null) return []
    if (view.disputedValues > 0) return [disputeOf(view, view.lastError)]
    const text = `${nameOf(view)} fails${holdOf(view)}: ${view.lastError}`
    const drop = `DROP MATERIALIZED VIEW ${quoteName(view.name)} ON ${quoteName(view.database)}`
    const more =
      view.heldShardGroups === 0
        ? 'SHOW MATERIALIZED VIEWS shows its progress'
        : `to let the raw data expire instead: ${drop}`
    const hint = `correct the cause, and the view catches up automatically; ${more}`
    return [{ code: 'view_fails', severity: 'warning', text, hint }]
  })
}

/** The first sentence of the error is the problem, and the rest is the remedy. */
function disputeOf(view: ViewState, error: string): Problem {
  const [problem, ...remedy] = error.split('. ')
  const text = `rollup ${view.name} of ${view.database} waits for your choice${holdOf(view)}: ${problem}`
  return { code: 'view_fails', severity: 'warning', text, hint: remedy.join('. ') }
}

function notices(views: readonly ViewState[]): Omit<Problem, 'severity'>[] {
  return views.flatMap((view) => {
    if (view.closedAt !== null) {
      const text = `rollup ${view.name} of ${view.database} is closed since ${view.closedAt}`
      return [
        {
          code: 'rollup_closed',
          text,
          hint: 'queries still read it for the times before its cutoff; newer raw points never expire',
        },
      ]
    }
    if (view.lastError !== null || view.bucketsWaiting < NOTICED_BUCKET_COUNT) return []
    const text = `${nameOf(view)} has ${counted(view.bucketsWaiting, 'bucket')} to compute${holdOf(view)}`
    return [{ code: 'view_behind', text, hint: 'it computes the newest buckets first' }]
  })
}

function holdOf({ heldShardGroups: count, heldBytes }: ViewState): string {
  if (count === 0) return ''
  return `, and holds ${formatBytes(heldBytes)} of expired raw data in ${counted(count, 'shard group')}`
}

function nameOf({ name, database }: ViewState): string {
  return `materialized view ${name} of ${database}`
}
