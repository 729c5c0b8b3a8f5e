/** Durations and their text. Months have no fixed length, so a duration counts them apart from nanoseconds. */

import { fail } from '../script-error.js'

/** Both parts have the same sign. */
export interface Duration {
  readonly months: number
  readonly ns: bigint
}

export const SECOND_NS = 1_000_000_000n
export const DAY_NS = 86_400n * SECOND_NS
export const INT64_MAX = 2n ** 63n - 1n
export const NO_DURATION: Duration = { months: 0, ns: 0n }

/** A twelfth of 365.25 days. */
const MONTH_NS = 2_629_800n * SECOND_NS
const MONTHS_MAX = 12 * 10_000

const MONTH_UNITS = new Map([
  ['y', 12n],
  ['mo', 1n],
])
const FIXED_UNITS = new Map([
  ['w', 7n * DAY_NS],
  ['d', DAY_NS],
  ['h', 3600n * SECOND_NS],
  ['m', 60n * SECOND_NS],
  ['s', SECOND_NS],
  ['ms', 1_000_000n],
  ['us', 1000n],
  ['µs', 1000n],
  ['ns', 1n],
])

export const DURATION_PART = /(\d{1,20})(mo|ms|us|µs|ns|[ywdhms])/g
const DURATION = new RegExp(`^-?(?:${DURATION_PART.source}){1,20}$`)

export function parseDuration(text: string): Duration | null {
  if (!DURATION.test(text)) return null
  let months = 0n
  let ns = 0n
  for (const [, count, unit] of text.matchAll(DURATION_PART)) {
    months += BigInt(count) * (MONTH_UNITS.get(unit) ?? 0n)
    ns += BigInt(count) * (FIXED_UNITS.get(unit) ?? 0n)
  }
  return scaleDuration({ months: Number(months), ns }, text[0] === '-' ? -1n : 1n)
}

export function scaleDuration(duration: Duration, factor: bigint): Duration {
  const months = Number(BigInt(duration.months) * factor)
  const ns = duration.ns * factor
  if (Math.abs(months) > MONTHS_MAX || BigInt.asIntN(64, ns) !== ns) fail('duration out of range')
  return { months, ns }
}

export function approximateNs({ months, ns }: Duration): bigint {
  return BigInt(months) * MONTH_NS + ns
}

export function formatDuration({ months, ns }: Duration): string {
  if (months < 0 || ns < 0n) return `-${formatDuration({ months: -months, ns: -ns })}`
  return inUnits(BigInt(months), MONTH_UNITS) + inUnits(ns, FIXED_UNITS) || '0ns'
}

function inUnits(rest: bigint, units: ReadonlyMap<string, bigint>): string {
  let text = ''
  for (const [name, size] of units) {
    if (rest >= size) text += `${rest / size}${name}`
    rest %= size
  }
  return text
}
