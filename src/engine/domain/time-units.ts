/** The units of time that have a fixed length, under the names that InfluxDB and Go give them. Each grammar accepts some of them. */

export type TimeUnit = keyof typeof NANOSECONDS_PER

export const NANOSECONDS_PER = {
  n: 1n,
  ns: 1n,
  u: 1_000n,
  us: 1_000n,
  µ: 1_000n,
  µs: 1_000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
  d: 86_400_000_000_000n,
  w: 604_800_000_000_000n,
}

export const { ms: NS_PER_MS, s: SECOND_NS, m: MINUTE_NS, h: HOUR_NS, d: DAY_NS, w: WEEK_NS } = NANOSECONDS_PER

export const MINUTE_MS = 60_000
export const HOUR_MS = 3_600_000
export const DAY_MS = 86_400_000

export function secondsPer(unit: TimeUnit): number {
  return Number(NANOSECONDS_PER[unit]) / 1e9
}

/** Prints a duration with each of `units` that it needs, such as `1h30m`. The largest unit comes first. Returns '' for 0. */
export function printInUnits(ns: bigint, units: readonly TimeUnit[]): string {
  let text = ''
  for (const unit of units) {
    if (ns >= NANOSECONDS_PER[unit]) text += `${ns / NANOSECONDS_PER[unit]}${unit}`
    ns %= NANOSECONDS_PER[unit]
  }
  return text
}
