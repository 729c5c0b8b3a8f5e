/** A materialized view that fails is a warning. One with many waiting buckets is a notice, which shows its progress. Pure. */

import type { ViewState } from '../documents/view-state.js'
import { formatBytes } from '../text/format-number.js'
import { quoteName } from '../text/quote-influxql.js'
import type { StatusNotice, StatusReason } from './node-reasons.js'

/** A few buckets wait after each late write. */
const NOTICED_BUCKET_COUNT = 100

export function viewReasons(views: readonly ViewState[]): StatusReason[] {
  return views.flatMap((view) => {
    if (view.lastError === null) return []
    const text = `${nameOf(view)} fails${holdOf(view)}: ${view.lastError}`
    const drop = `DROP MATERIALIZED VIEW ${quoteName(view.name)} ON ${quoteName(view.database)}`
    const more =
      view.heldShardGroups === 0
        ? 'SHOW MATERIALIZED VIEWS shows its progress'
        : `to let the raw data expire instead: ${drop}`
    const hint = `correct the cause, and the view catches up by itself; ${more}`
    return [{ code: 'view_fails', severity: 'warning', node: 0, text, hint }]
  })
}

export function viewNotices(views: readonly ViewState[]): StatusNotice[] {
  return views.flatMap((view) => {
    if (view.lastError !== null || view.bucketsWaiting < NOTICED_BUCKET_COUNT) return []
    const text = `${nameOf(view)} has ${view.bucketsWaiting} buckets to compute${holdOf(view)}`
    return [{ code: 'view_behind', node: 0, text, hint: 'it computes the newest buckets first' }]
  })
}

function holdOf({ heldShardGroups: count, heldBytes }: ViewState): string {
  if (count === 0) return ''
  return `, and holds ${formatBytes(heldBytes)} of expired raw data in ${count} shard group${count === 1 ? '' : 's'}`
}

function nameOf({ name, database }: ViewState): string {
  return `materialized view ${name} of ${database}`
}
