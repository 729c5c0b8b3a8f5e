/** A continuous query and its runs, as `/api/v1/continuous-queries` lists it. Times are RFC 3339; null = never, or not known. */

import { count, listOf, object, optional, type Shape, text } from './read-shape.js'

export const readContinuousQuery = object({
  database: text,
  name: text,
  query: text,
  lastRun: optional(text),
  /** The range of the last successful run, and what it took. */
  lastRangeStart: optional(text),
  lastRangeEnd: optional(text),
  lastDurationMs: optional(count),
  lastPointsWritten: optional(count),
  /** Null unless the last run failed. */
  lastError: optional(text),
  okCount: count,
  failCount: count,
  lastSuccess: optional(text),
  /** The first failure since the last success. */
  failingSince: optional(text),
  /** The ranges whose runs failed and that no later run has computed, oldest first. */
  failedIntervals: listOf(object({ start: text, end: text, error: text })),
})

export type ContinuousQueryState = Shape<typeof readContinuousQuery>
