/**
 * Arithmetic on nanoseconds since 1970. Constants are computed here, so that a bound such as `now() - INTERVAL '1 hour'` reaches the
 * engine as a number, by which it skips files. A local time is the wall clock of a zone, read as if it were UTC.
 */

import { DAY_NS, HOUR_NS, MINUTE_NS, quoteString } from '../../engine/index.ts'
import { placedError } from '../../typed-sql/placed-error.ts'
import { failIf } from '../../typed-sql/sql-template.ts'
import { type CoreInterval, type CoreShape, type CoreValue, computed, constantOf } from './value.ts'

/** A constant, or SQL for a BIGINT. */
export type Ticks = bigint | string

export function ticksOf({ constant, sql }: CoreValue): Ticks {
  return typeof constant === 'bigint' ? constant : sql
}

export function ofTicks(shape: CoreShape, ticks: Ticks): CoreValue {
  if (typeof ticks === 'string') return computed(shape, ticks)
  if (BigInt.asIntN(64, ticks) === ticks) return constantOf(shape, ticks)
  throw placedError('22008', 'a time must lie in the years 1677 to 2262')
}

/** An interval is a constant. Its SQL only serves a column of the result, which has Arrow's text for it, such as `1 days 30 mins`. */
export function ofInterval(constant: CoreInterval): CoreValue {
  const { months, days, nanos } = constant
  const counts = { mons: months, days, hours: nanos / HOUR_NS, mins: (nanos % HOUR_NS) / MINUTE_NS }
  const parts = Object.entries(counts).flatMap(([unit, count]) => (count === 0n ? [] : `${count} ${unit}`))
  if (nanos % MINUTE_NS !== 0n) parts.push(`${(Number(nanos % MINUTE_NS) / 1e9).toFixed(9)} secs`)
  return { type: 'interval', sql: quoteString(parts.join(' ')), constant }
}

export function plus(a: Ticks, b: Ticks): Ticks {
  return typeof a === 'bigint' && typeof b === 'bigint' ? a + b : b === 0n ? a : `(${a} + ${b})`
}

export function minus(a: Ticks, b: Ticks): Ticks {
  return typeof b === 'bigint' ? plus(a, -b) : `(${a} - ${b})`
}

export function times(a: Ticks, factor: bigint): Ticks {
  return typeof a === 'bigint' ? a * factor : factor === 1n ? a : `(${a} * ${factor})`
}

/** Rounds towards zero. */
export function divided(a: Ticks, divisor: bigint): Ticks {
  return typeof a === 'bigint' ? a / divisor : divisor === 1n ? a : `(${a} // ${divisor})`
}

/** Never negative. */
export function modulo(a: Ticks, divisor: bigint): Ticks {
  return typeof a === 'bigint' ? ((a % divisor) + divisor) % divisor : `((${a} % ${divisor} + ${divisor}) % ${divisor})`
}

/** The start of the bucket. */
export function floorTo(a: Ticks, stride: bigint, origin = 0n): Ticks {
  return minus(a, modulo(minus(a, origin % stride), stride))
}

/** SQL for DuckDB's TIMESTAMP, which has microseconds. */
export function toTimestamp(time: Ticks): string {
  return `make_timestamp(${divided(floorTo(time, 1000n), 1000n)})`
}

/** The number of whole months since 1970. */
export function monthsOf(time: Ticks): Ticks {
  if (typeof time === 'string') return `datediff('month', TIMESTAMP '1970-01-01', ${toTimestamp(time)})`
  const { year, month } = zoned(time, 'UTC')
  return BigInt((year - 1970) * 12 + month - 1)
}

/** A day that the new month lacks becomes its last day. */
export function plusMonths(time: Ticks, months: Ticks): Ticks {
  if (months === 0n) return time
  if (typeof time === 'bigint' && typeof months === 'bigint') {
    if (months > 12_000n || months < -12_000n) throw placedError('22008', 'the interval has too many months')
    return zoned(time, 'UTC').add({ months: Number(months) }).epochNanoseconds
  }
  return plus(`(epoch_us(${toTimestamp(time)} + to_months((${months})::INTEGER)) * 1000)`, modulo(time, 1000n))
}

/** Nanoseconds east of Greenwich. */
export function offsetAt(time: Ticks, zone = 'UTC'): Ticks {
  if (typeof time === 'bigint' || isFixed(zone))
    return BigInt(zoned(typeof time === 'bigint' ? time : 0n, zone).offsetNanoseconds)
  return shiftOf(time, zone, 'make_timestamptz')
}

export function toLocal(time: Ticks, zone: string | undefined): Ticks {
  return plus(time, offsetAt(time, zone))
}

/**
 * Where the clocks repeat a local time, it has the offset `preferred`, by default that of its first occurrence. Where they skip it, it has
 * the offset from before the change.
 */
export function fromLocal(local: Ticks, zone = 'UTC', preferred = offsetAt(minus(local, DAY_NS), zone)): Ticks {
  if (isFixed(zone)) return minus(local, offsetAt(0n, zone))
  const guess = minus(local, preferred)
  if (typeof guess === 'bigint') return offsetAt(guess, zone) === preferred ? guess : lastAt(local, zone)
  return `(CASE WHEN ${offsetAt(guess, zone)} = ${preferred} THEN ${guess} ELSE ${lastAt(local, zone)} END)`
}

/** Like Core, it fails for a local time that the clocks skip or repeat. */
export function fromUniqueLocal(local: Ticks, zone = 'UTC'): Ticks {
  if (isFixed(zone)) return fromLocal(local, zone)
  const message = `a change of clocks in ${zone} skips or repeats this local time`
  const time = lastAt(local, zone)
  const [first, back] = [fromLocal(local, zone), toLocal(time, zone)]
  if (typeof time === 'string')
    return `(${failIf(`${first} <> ${time} OR ${back} <> ${local}`, '22008', message, time)})`
  if (first !== time || back !== local) throw placedError('22008', message)
  return time
}

function lastAt(local: Ticks, zone: string): Ticks {
  if (typeof local === 'string') return plus(local, shiftOf(local, zone, 'make_timestamp'))
  return zoned(local, 'UTC').toPlainDateTime().toZonedDateTime(zone, { disambiguation: 'later' }).epochNanoseconds
}

/** By how much DuckDB's `timezone` moves a time. It converts from or to the zone, depending on the type that `make` gives. */
function shiftOf(time: string, zone: string, make: string): string {
  const micros = divided(time, 1000n)
  return `((epoch_us(timezone(${quoteString(zone)}, ${make}(${micros}))) - ${micros}) * 1000)`
}

function isFixed(zone: string): boolean {
  return /^(UTC$|[-+])/.test(zone)
}

function zoned(time: bigint, zone: string): Temporal.ZonedDateTime {
  return new Temporal.ZonedDateTime(ofTicks({ type: 'time' }, time).constant as bigint, zone)
}
