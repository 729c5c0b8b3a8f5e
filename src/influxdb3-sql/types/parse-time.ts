/** Reads the strings of times, intervals and zones. The forms are those of Arrow, or fewer. */

import { DAY_NS, HOUR_NS, MINUTE_NS, SECOND_NS } from '../../engine/index.ts'
import { placedError } from '../../typed-sql/placed-error.ts'
import { fromUniqueLocal } from './time-sql.ts'
import type { CoreInterval } from './value.ts'

const TIME = /^(\d{4}-\d\d-\d\d)(?:[Tt ](\d\d:\d\d:[0-5]\d)(?:(\.\d{1,9})\d*)?(?:([Zz])| *([-+A-Za-z].*))?)?$/

const UNITS: readonly (readonly [RegExp, keyof CoreInterval, bigint])[] = [
  [/^(y|yrs?|years?)$/, 'months', 12n],
  [/^(mons?|months?)$/, 'months', 1n],
  [/^(w|weeks?)$/, 'days', 7n],
  [/^(d|days?)$/, 'days', 1n],
  [/^(h|hrs?|hours?)$/, 'nanos', HOUR_NS],
  [/^(m|mins?|minutes?)$/, 'nanos', MINUTE_NS],
  [/^(s|secs?|seconds?)$/, 'nanos', SECOND_NS],
  [/^(ms|msecs?|m(illi)?seconds?)$/, 'nanos', 1_000_000n],
  [/^(us|usecs?|(u|micro)seconds?)$/, 'nanos', 1000n],
  [/^nanoseconds?$/, 'nanos', 1n],
]

/** A string without an offset is a local time of `zone`. */
export function parseTime(text: string, zone: string | undefined): bigint {
  const [, date, clock = '00:00:00', fraction = '', utc, written] = TIME.exec(text) ?? []
  let local: bigint
  try {
    local = Temporal.Instant.from(`${date}T${clock}${fraction}Z`).epochNanoseconds
  } catch {
    throw placedError('22007', `"${text}" is not a time: write it as '2026-01-01T09:00:00Z'`)
  }
  return fromUniqueLocal(local, utc ? 'UTC' : written ? parseZone(written) : zone) as bigint
}

export function parseZone(text: string): string {
  const zone = text.replace(/^([-+]\d\d):?(\d\d)?$/, (_, hours, minutes = '00') => `${hours}:${minutes}`)
  try {
    if (new Temporal.ZonedDateTime(0n, zone).timeZoneId === zone) return zone
  } catch {
    // The error below says more.
  }
  throw placedError('22023', `"${text}" is not a time zone: write it as 'Europe/Berlin' or '+01:00'`)
}

export function parseInterval(text: string): CoreInterval {
  const invalid = () =>
    placedError(
      '22007',
      `"${text}" is not a supported interval: write each amount with its unit, as in '1 day 2 hours'`,
    )
  const interval = { months: 0n, days: 0n, nanos: 0n }
  const parts = [...text.toLowerCase().matchAll(/(-?\d{1,18})(?:\.(\d{1,9}))? ?([a-z]+)(?: |$)/gy)]
  if (text === '' || parts.map(([part]) => part).join('').length < text.length) throw invalid()
  for (const [, whole, fraction = '', name] of parts) {
    const [, key, factor] = UNITS.find(([pattern]) => pattern.test(name)) ?? []
    if (key === undefined || factor === undefined) throw invalid()
    const [amount, divisor] = [BigInt(whole + fraction) * factor, 10n ** BigInt(fraction.length)]
    if (key === 'months' && amount % divisor !== 0n) throw invalid()
    interval[key] += amount / divisor
    if (key === 'days') interval.nanos += ((amount % divisor) * DAY_NS) / divisor
  }
  return interval
}
