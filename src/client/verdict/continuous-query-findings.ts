/** A continuous query that fails is a warning. One that works again, and has left intervals empty, is a notice. Pure. */

import type { ContinuousQueryState } from '../documents/continuous-query-state.js'
import type { StatusNotice, StatusReason } from './node-reasons.js'

/** After this time only `hyperbyte cq list` shows a failed interval. */
const NOTICED_MS = 7 * 86_400_000

export function continuousQueryReasons(queries: readonly ContinuousQueryState[]): StatusReason[] {
  return queries.flatMap((query) => {
    const { lastError, failingSince } = query
    if (lastError === null) return []
    const text = `${nameOf(query)} fails${failingSince === null ? '' : ` since ${toSeconds(failingSince)}`}: ${lastError}`
    const hint = 'correct the cause, or drop the query and create it again; hyperbyte cq list shows its runs'
    return [{ code: 'continuous_query_fails', severity: 'warning', node: 0, text, hint }]
  })
}

export function continuousQueryNotices(queries: readonly ContinuousQueryState[], time: string): StatusNotice[] {
  return queries.flatMap((query) => {
    const { lastError, failedIntervals } = query
    const last = failedIntervals.at(-1)
    if (lastError !== null || last === undefined || Date.parse(time) - Date.parse(last.end) > NOTICED_MS) return []
    const earlier = failedIntervals.length === 1 ? '' : ` and ${failedIntervals.length - 1} earlier`
    const text = `${nameOf(query)} has not computed ${last.start} to ${last.end}${earlier}: ${last.error}`
    const hint =
      'compute that time with hyperbyte cq run while the source points exist; hyperbyte cq list shows the intervals'
    return [{ code: 'continuous_query_gap', node: 0, text, hint }]
  })
}

function nameOf({ name, database }: ContinuousQueryState): string {
  return `continuous query ${name} of ${database}`
}

function toSeconds(time: string): string {
  return time.replace(/\.\d+Z$/, 'Z')
}
