/** The functions of times. Those of the calendar follow the zone of their operand, except for `date_bin`. */

import { DAY_NS, HOUR_NS, MINUTE_NS, quoteString, SECOND_NS, WEEK_NS } from '../../engine/index.ts'
import { placedError } from '../../typed-sql/placed-error.ts'
import { castValue } from '../types/cast-value.ts'
import { parseTime, parseZone } from '../types/parse-time.ts'
import {
  divided,
  floorTo,
  fromLocal,
  modulo,
  monthsOf,
  offsetAt,
  ofTicks,
  plusMonths,
  type Ticks,
  ticksOf,
  times,
  toLocal,
  toTimestamp,
} from '../types/time-sql.ts'
import { type CoreInterval, type CoreValue, computed, requireString, unsupported } from '../types/value.ts'
import type { CoreFunctions } from './signatures.ts'

const TIME = { type: 'time' } as const
const UNIT_NS: ReadonlyMap<string, bigint> = new Map(
  Object.entries({
    microsecond: 1000n,
    millisecond: 1_000_000n,
    second: SECOND_NS,
    minute: MINUTE_NS,
    hour: HOUR_NS,
    day: DAY_NS,
    week: WEEK_NS,
  }),
)
const UNIT_MONTHS: ReadonlyMap<string, bigint> = new Map(Object.entries({ month: 1n, quarter: 3n, year: 12n }))
const FIRST_MONDAY_NS = 4n * DAY_NS
/** DuckDB counts these as Core does. */
const CALENDAR_PART = /^(year|quarter|month|week|day|doy|dow|hour|minute)$/
/** DuckDB prints these as chrono does. */
const FORMAT = /^([^%]|%[YymdHIMSpjaAbB%]|%-[mdHI])*$/s
const SHORT_FORMATS: Readonly<Record<string, string>> = { F: '%Y-%m-%d', T: '%H:%M:%S', R: '%H:%M' }

const counted =
  (unitNs: bigint) =>
  ([count]: CoreValue[]) =>
    ofTicks({ ...TIME, unitNs: unitNs === 1n ? undefined : unitNs }, times(ticksOf(count), unitNs))

export const TIME_FUNCTIONS: CoreFunctions = {
  'now current_timestamp() time': (_, { nowNs }) => ofTicks(TIME, nowNs),
  'current_date today() date': (_, { nowNs }) => castValue(ofTicks(TIME, nowNs), { type: 'date' }),
  // Core replaces DataFusion's `to_timestamp`, which counts seconds.
  'to_timestamp to_timestamp_nanos(integer) time': counted(1n),
  'to_timestamp to_timestamp_nanos(string) time': ([text]) => castValue(text, TIME),
  'to_timestamp_micros(integer) time': counted(1000n),
  'to_timestamp_millis(integer) time': counted(1_000_000n),
  'to_timestamp_seconds from_unixtime(integer) time': counted(SECOND_NS),
  'to_unixtime(time) integer': ([time]) => ofTicks({ type: 'integer' }, divided(ticksOf(time), SECOND_NS)),
  'tz(time) time': ([time]) => inZone(time, 'UTC'),
  'tz(time, string) time': ([time, zone]) => inZone(time, parseZone(requireString(zone, 'a time zone'))),
  'to_local_time(time) time': ([time]) => ofTicks({ ...time, zone: undefined }, toLocal(ticksOf(time), time.zone)),
  'date_bin(interval, time) time': bin,
  'date_bin(interval, time, any) time': bin,
  'date_bin_wallclock(interval, time) time': binByClock,
  'date_bin_wallclock(interval, time, any) time': binByClock,
  'date_trunc datetrunc(string, time) time': truncate,
  'date_part datepart extract(string, time) int32': partOfTime,
  'date_part datepart extract(string, duration) int32': partOfDuration,
  'to_char date_format(time, string) string': format,
}

/** Keeps the instant. */
function inZone(time: CoreValue, zone: string): CoreValue {
  return { ...ofTicks({ ...TIME, zone }, ticksOf(time)), role: time.role }
}

/** The buckets of `date_bin`. Either `months` or `strideNs` is 0. */
export function bucketsOf([interval, time, origin]: readonly CoreValue[]) {
  if (!interval.constant) throw unsupported('a stride that is no constant')
  const { months, days, nanos } = interval.constant as CoreInterval
  const strideNs = days * DAY_NS + nanos
  if (months < 0n || strideNs < 0n || months > 0n === strideNs > 0n)
    throw placedError('22023', 'the stride of date_bin must be more than zero, and either months or a fixed length')
  const originNs = origin === undefined ? 0n : castValue(origin, TIME).constant
  if (typeof originNs !== 'bigint') throw unsupported('an origin that is no constant')
  if (time.unitNs !== undefined) throw unsupported('date_bin of a time without nanoseconds', 'cast it to TIMESTAMP')
  return { months, strideNs, originNs }
}

function binTicks(time: Ticks, { months, strideNs, originNs }: ReturnType<typeof bucketsOf>): Ticks {
  if (months === 0n) return floorTo(time, strideNs, originNs)
  const origin = monthsOf(originNs) as bigint
  if (plusMonths(0n, origin) !== originNs) throw unsupported('a stride of months with an origin inside a month')
  return plusMonths(0n, floorTo(monthsOf(time), months, origin))
}

function bin(operands: CoreValue[]): CoreValue {
  const [, time, origin] = operands
  const isLocal = (text: string) => parseTime(text, 'UTC') !== parseTime(text, '+01:00')
  const isCertain = typeof origin?.constant === 'string' ? !isLocal(origin.constant) : origin?.zone !== undefined
  if (origin !== undefined && time.zone !== undefined && !isCertain)
    throw unsupported(
      'date_bin of a time with a zone and an origin without one',
      'write the origin as a string with an offset',
    )
  return ofTicks(time, binTicks(ticksOf(time), bucketsOf(operands)))
}

function binByClock(operands: CoreValue[]): CoreValue {
  const [interval, time, origin] = operands
  const buckets = bucketsOf(operands)
  if (origin?.zone !== undefined) throw unsupported('date_bin_wallclock with an origin that has a zone')
  const start = binTicks(toLocal(ticksOf(time), time.zone), buckets)
  // Short buckets occur twice in an hour that the clocks repeat.
  const isShort =
    buckets.months === 0n && (interval.constant as CoreInterval).days === 0n && buckets.strideNs <= HOUR_NS
  return ofTicks(time, fromLocal(start, time.zone, isShort ? offsetAt(ticksOf(time), time.zone) : undefined))
}

function truncate([name, time]: CoreValue[]): CoreValue {
  const unit = requireString(name, 'the unit of date_trunc').toLowerCase()
  const [months, strideNs] = [UNIT_MONTHS.get(unit) ?? 0n, UNIT_NS.get(unit) ?? 0n]
  if (months + strideNs === 0n) throw unsupported(`the unit "${unit}" of date_trunc`)
  const originNs = unit === 'week' ? FIRST_MONDAY_NS : 0n
  const start = binTicks(toLocal(ticksOf(time), time.zone), { months, strideNs, originNs })
  return ofTicks(time, fromLocal(start, time.zone, offsetAt(ticksOf(time), time.zone)))
}

function partOfTime([name, time]: CoreValue[]): CoreValue | string {
  const part = requireString(name, 'the part of a time').toLowerCase()
  const { unitNs = 1n } = time
  if (part === 'epoch')
    return computed({ type: 'float' }, `(${divided(time.sql, unitNs)}::DOUBLE / ${SECOND_NS / unitNs})`)
  const local = toLocal(ticksOf(time), time.zone)
  const unit = part.replace(/(?<=[dehkry])s$/, '')
  if (CALENDAR_PART.test(unit)) return `date_part('${unit}', ${toTimestamp(local)})`
  if (/^(milli|micro)?second$/.test(unit)) return `${divided(modulo(local, MINUTE_NS), UNIT_NS.get(unit)!)}`
  throw unsupported(`the part "${part}" of a time`)
}

function partOfDuration([name, { sql }]: CoreValue[]): CoreValue | string {
  const part = requireString(name, 'the part of a duration').toLowerCase()
  if (/^(week|day|hour|minute|second)$/.test(part)) return `${divided(sql, UNIT_NS.get(part)!)}`
  if (part !== 'epoch') throw unsupported(`the part "${part}" of a duration`)
  // Core loses the fraction when the nanoseconds do not fit into 32 bits.
  const fraction = `coalesce(TRY_CAST(${sql} AS INTEGER) % ${SECOND_NS}, 0) / 1e9`
  return computed({ type: 'float' }, `(${divided(sql, SECOND_NS)} + ${fraction})`)
}

function format([time, pattern]: CoreValue[]): string {
  const written = requireString(pattern, 'the format of to_char')
  const expanded = written.replace(/%(.)/gs, (found, letter) => SHORT_FORMATS[letter] ?? found)
  if (!FORMAT.test(expanded)) throw unsupported(`the format "${written}"`, 'use %Y, %m, %d, %H, %M and %S')
  return `strftime(${toTimestamp(toLocal(ticksOf(time), time.zone))}, ${quoteString(expanded)})`
}
