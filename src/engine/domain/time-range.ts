/**
 * Time inside the engine: nanoseconds since the epoch as bigint, and ranges that are half-open,
 * `startNs <= t < endNs`. InfluxQL's `<=` and `>` are converted once, when a query is normalised.
 */

export interface TimeRange {
  readonly startNs: bigint
  readonly endNs: bigint
}

/** The first and the last time of stored rows. Both belong to the span. */
export interface TimeSpan {
  readonly minNs: bigint
  readonly maxNs: bigint
}

/** The earliest and latest timestamps InfluxDB accepts (models.MinNanoTime and MaxNanoTime of 1.8). */
export const TIMESTAMP_NS_MIN = -9223372036854775806n
export const TIMESTAMP_NS_MAX = 9223372036854775806n

export const ALL_TIME: TimeRange = { startNs: TIMESTAMP_NS_MIN, endNs: TIMESTAMP_NS_MAX + 1n }

export function isInside(range: TimeRange, timeNs: bigint): boolean {
  return range.startNs <= timeNs && timeNs < range.endNs
}

export function intersects(a: TimeRange, b: TimeRange): boolean {
  return a.startNs < b.endNs && b.startNs < a.endNs
}

/** Start of the interval of `lengthNs` that holds `timeNs`, aligned to the epoch; floors for negative times too. */
export function floorToInterval(timeNs: bigint, lengthNs: bigint): bigint {
  const remainder = timeNs % lengthNs
  return remainder < 0n ? timeNs - remainder - lengthNs : timeNs - remainder
}

/** Empty or reversed when they do not intersect. */
export function intersection(a: TimeRange, b: TimeRange): TimeRange {
  return {
    startNs: a.startNs > b.startNs ? a.startNs : b.startNs,
    endNs: a.endNs < b.endNs ? a.endNs : b.endNs,
  }
}

/** The shortest range that contains both. */
export function rangeAround(a: TimeRange, b: TimeRange): TimeRange {
  return { startNs: a.startNs < b.startNs ? a.startNs : b.startNs, endNs: a.endNs > b.endNs ? a.endNs : b.endNs }
}

export function earlier(aNs: bigint, bNs: bigint): bigint {
  return aNs < bNs ? aNs : bNs
}

export function later(aNs: bigint, bNs: bigint): bigint {
  return aNs > bNs ? aNs : bNs
}

/** Returns the smallest span with `span` and this time. */
export function widenSpan(span: TimeSpan | null, timeNs: bigint): TimeSpan {
  if (span === null) return { minNs: timeNs, maxNs: timeNs }
  if (timeNs < span.minNs) return { minNs: timeNs, maxNs: span.maxNs }
  return timeNs > span.maxNs ? { minNs: span.minNs, maxNs: timeNs } : span
}

/** The part that leaves the storable times is cut off. */
export function shiftRange({ startNs, endNs }: TimeRange, shiftNs: bigint): TimeRange {
  return intersection({ startNs: startNs + shiftNs, endNs: endNs + shiftNs }, ALL_TIME)
}
