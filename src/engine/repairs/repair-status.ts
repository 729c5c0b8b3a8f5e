/** What operators see of a repair. */

import { formatTime, quoteIdent } from '../influxql/print-expr.js'
import { isRunning, type Repair } from '../metadata/repair.js'

export interface RepairStatus {
  readonly id: number
  readonly database: string
  readonly statement: string
  readonly state: 'running' | 'done'
  /** The points that it has changed. */
  readonly pointCount: number
  /** The points that its preview has counted. */
  readonly expectedCount: number
  /** Why it waits, or why it has ended early. */
  readonly error: string | null
}

export function statusOf(repair: Repair): RepairStatus {
  const { id, database, text: statement, pointCount, expectedCount, failure, stop } = repair
  const state = isRunning(repair) ? 'running' : 'done'
  return { id, database, statement, state, pointCount, expectedCount, error: failure?.error ?? stop }
}

/** For the end of a sentence about a repair that has stopped early. */
export function printReach(repair: Repair | undefined): string {
  if (!repair?.cursor) return ''
  const { measurement, endNs } = repair.cursor
  return `; it went from the newest points back to ${formatTime(endNs)}${measurement && ` in ${quoteIdent(measurement)}`}`
}
