/** Turns what the engine knows of continuous queries into the entries of documents. */

import type { ContinuousQueryState } from '../../client/documents/continuous-query-state.js'
import { type ContinuousQueryInfo, formatTime } from '../../engine/index.js'

export function continuousQueryStateOf({ database, name, text, run }: ContinuousQueryInfo): ContinuousQueryState {
  const last = run?.last ?? null
  return {
    database,
    name,
    query: text,
    lastRun: timeOf(run?.lastRunNs),
    lastRangeStart: timeOf(last?.startNs),
    lastRangeEnd: timeOf(last?.endNs),
    lastDurationMs: last?.durationMs ?? null,
    lastPointsWritten: last?.writtenCount ?? null,
    lastError: run?.error ?? null,
    okCount: run?.okCount ?? 0,
    failCount: run?.failCount ?? 0,
    lastSuccess: timeOf(lastSuccessNsOf(run)),
    failingSince: timeOf(run?.failingSinceNs),
    failedIntervals: (run?.failedRanges ?? []).map(({ startNs, endNs, error }) => ({
      start: formatTime(startNs),
      end: formatTime(endNs),
      error,
    })),
  }
}

/** Older versions did not store the time. A run begins when its range ends, so that is close. */
export function lastSuccessNsOf(run: ContinuousQueryInfo['run']): bigint | undefined {
  return run?.last?.ranNs ?? run?.last?.endNs
}

function timeOf(ns: bigint | null | undefined): string | null {
  return ns === null || ns === undefined ? null : formatTime(ns)
}
