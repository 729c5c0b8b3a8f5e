/** Shard groups and the buckets of GROUP BY time(), from their descriptions in the docs. */

export const SECOND = 1_000_000_000n
export const MINUTE = 60n * SECOND
export const HOUR = 60n * MINUTE
export const DAY = 24n * HOUR

/** `start <= time < end`, in nanoseconds. An absent bound is no bound. */
export interface Range {
  readonly start?: bigint | undefined
  readonly end?: bigint | undefined
}

export interface Interval {
  readonly length: bigint | 'month'
  readonly offset?: bigint | undefined
  readonly zone?: string | undefined
}

export function isInside({ start, end }: Range, time: bigint): boolean {
  return (start === undefined || time >= start) && (end === undefined || time < end)
}

export function floorTo(time: bigint, length: bigint, offset = 0n): bigint {
  return time - ((((time - offset) % length) + length) % length)
}

/** Weeks begin on Mondays, and 1970 began on a Thursday. The length is an hour, a day or a week. */
export function shardGroupStart(time: bigint, length: bigint): bigint {
  return floorTo(time, length, 4n * DAY)
}

/** All zones change their clocks by whole quarters of an hour. */
const QUARTER = 15n * MINUTE
const localStarts = new Map<string, bigint>()

/**
 * A local bucket begins at the first moment at which the clock shows a time in it. So an hour that repeats makes a long bucket, and a
 * start that the clocks skip moves to the change. Buckets of up to an hour are not affected by a change.
 */
export function bucketStart(interval: Interval, time: bigint): bigint {
  const { length, offset = 0n, zone } = interval
  if (length !== 'month' && (zone === undefined || length <= HOUR))
    return floorTo(time, length, offset - zoneOffset(zone, time))
  const passed: string[] = []
  let start: bigint | undefined
  for (let moment = floorTo(time, QUARTER); start === undefined; moment -= QUARTER) {
    passed.push(`${zone} ${length} ${offset} ${moment}`)
    start = localStarts.get(passed.at(-1)!)
    if (start !== undefined) break
    const before = [1n, 2n, 3n, 4n].map((count) => localBucket(interval, moment - count * QUARTER))
    const own = localBucket(interval, moment)
    if (before.every((each) => each < own)) start = moment
  }
  for (const key of passed) localStarts.set(key, start)
  return start
}

/**
 * If a bucket starts in the hour that the clocks repeat, returns the second occurrence of its start. As in InfluxDB, that is the time of
 * the bucket when its first point comes after it.
 */
export function repeatedStart({ length, zone }: Interval, start: bigint): bigint | undefined {
  const isRepeated = length !== 'month' && length > HOUR && zoneOffset(zone, start) > zoneOffset(zone, start + HOUR)
  return isRepeated ? start + HOUR : undefined
}

/** Whether the clocks skip or repeat the start of a bucket. */
export function hasOddStart(interval: Interval, range: Range): boolean {
  const { zone, length } = interval
  if (zone === undefined || (length !== 'month' && length <= HOUR)) return false
  return bucketStarts(interval, range).some((start) => zoneOffset(zone, start - 1n) !== zoneOffset(zone, start + HOUR))
}

/** The starts of all buckets that overlap the range, ascending. */
export function bucketStarts(interval: Interval, { start, end }: Range): bigint[] {
  const starts = [bucketStart(interval, end! - 1n)]
  while (starts.at(-1)! > start!) starts.push(bucketStart(interval, starts.at(-1)! - 1n))
  return starts.reverse()
}

function localBucket({ length, offset, zone }: Interval, moment: bigint): bigint {
  const local = moment + zoneOffset(zone, moment)
  if (length !== 'month') return floorTo(local, length, offset)
  const date = new Date(Number(local / 1_000_000n))
  return BigInt(date.getUTCFullYear() * 12 + date.getUTCMonth())
}

const offsets = new Map<string, bigint>()
const formats = new Map<string, Intl.DateTimeFormat>()

function zoneOffset(timeZone: string | undefined, time: bigint): bigint {
  if (timeZone === undefined) return 0n
  const moment = floorTo(time, QUARTER)
  const key = `${timeZone} ${moment}`
  if (!offsets.has(key)) {
    if (!formats.has(timeZone))
      formats.set(timeZone, new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' }))
    const text = formats.get(timeZone)!.format(Number(moment / 1_000_000n))
    const [, sign = '+', hours = '0', minutes = '0'] = /GMT([+-])(\d\d):(\d\d)/.exec(text) ?? []
    offsets.set(key, BigInt(`${sign}1`) * (BigInt(hours) * HOUR + BigInt(minutes) * MINUTE))
  }
  return offsets.get(key)!
}
