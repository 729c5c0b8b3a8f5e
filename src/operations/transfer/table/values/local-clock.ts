/** Converts local times of a zone to UTC. When clocks are set back, they show an hour twice. */

import { DAY_NS, HOUR_NS, zoneOffsetOf } from '../../../../engine/index.js'
import { fixedOffsetNs } from './parse-zone.js'
import { type LocalToUtc, UTC } from './read-time.js'

/** The offset of the zone at each moment. A zone may also be a fixed offset. */
export function offsetsOf(zone: string): (ns: bigint) => bigint {
  const fixedNs = fixedOffsetNs(zone)
  return fixedNs === null ? zoneOffsetOf(zone) : () => fixedNs
}

/** The two moments at which clocks show a time; equal on nearly all days. null for a time that the zone skips. */
type Moments = (localNs: bigint) => readonly [first: bigint, second: bigint] | null

function momentsIn(zone: string): Moments {
  const offsetAt = offsetsOf(zone)
  return (localNs) => {
    // Clocks change months apart, so a day before and after has both offsets.
    const before = localNs - offsetAt(localNs - DAY_NS)
    const after = localNs - offsetAt(localNs + DAY_NS)
    if (before === after) return [before, before]
    const isBefore = before + offsetAt(before) === localNs
    const isAfter = after + offsetAt(after) === localNs
    return isBefore ? [before, isAfter ? after : before] : isAfter ? [after, after] : null
  }
}

/** Only hourly rows have a longer step across the change of clocks, and they are two. */
const GAP_NS_MAX = (3n * HOUR_NS) / 4n

/** The rows of one series in an hour that clocks show twice. */
export interface SeenHour {
  readonly firstNs: bigint
  previousNs: bigint
  count: number
  /** The time between the last row of the first hour and the first row of the second. Null before that. */
  gapNs: bigint | null
}

/**
 * In the hour that occurs twice, the order of a series' rows tells which of the two is meant: where the clock goes back,
 * the second hour begins. A row that repeats the first time of the hour also begins it, as with one row an hour; a later
 * row with the time of the row before is the same point twice. The function remembers these rows, so each reading of a
 * file needs its own. `unsure` collects the hours whose rows may be of either: the clock has not gone back, or has done so
 * twice, or by so little that rows may have been swapped or repeated.
 */
export function localToUtc(zone: string, seriesOfRow: () => string, unsure: Set<SeenHour>): LocalToUtc {
  if (zone === '' || zone === 'UTC') return UTC
  const momentsOf = momentsIn(zone)
  const hours = new Map<string, SeenHour>()
  let last: { readonly localNs: bigint; readonly isTwice: boolean } | null = null
  /** null until two rows have different times, not both in such an hour. */
  let isNewestFirst: boolean | null = null
  return (localNs) => {
    const moments = momentsOf(localNs)
    if (moments === null) return null
    const isTwice = moments[0] !== moments[1]
    if (isNewestFirst === null) {
      if (last !== null && localNs !== last.localNs && !(isTwice && last.isTwice))
        isNewestFirst = localNs < last.localNs
      last = { localNs, isTwice }
    }
    if (!isTwice) return moments[0]
    const [near, far] = isNewestFirst ? [moments[1], moments[0]] : moments
    const series = seriesOfRow()
    const seen = hours.get(series)
    if (seen === undefined || distance(seen.firstNs, localNs) > HOUR_NS) {
      const hour = { firstNs: localNs, previousNs: near, count: 1, gapNs: null }
      hours.set(series, hour)
      unsure.add(hour)
      return near
    }
    const isBack = isNewestFirst ? near > seen.previousNs : near < seen.previousNs
    const isRepeated = seen.count === 1 && near === seen.previousNs
    const timeNs = isBack || isRepeated ? far : near
    // The clock goes back a second time, so the order says nothing about this row.
    if (isNewestFirst ? timeNs > seen.previousNs : timeNs < seen.previousNs) {
      unsure.add(seen)
      return null
    }
    if (timeNs === far && seen.gapNs === null) {
      seen.gapNs = distance(seen.previousNs, far)
      unsure.delete(seen)
    }
    if (++seen.count > 2 && (seen.gapNs ?? 0n) > GAP_NS_MAX) unsure.add(seen)
    seen.previousNs = timeNs
    return timeNs
  }
}

function distance(a: bigint, b: bigint): bigint {
  return a < b ? b - a : a - b
}

/** Tells whether the clocks of the zone show this local time twice. */
export function repeatedClocksOf(zone: string): (localNs: bigint) => boolean {
  const momentsOf = momentsIn(zone)
  return (localNs) => {
    const moments = momentsOf(localNs)
    return moments !== null && moments[0] !== moments[1]
  }
}

/** Tells whether a moment is in an hour that the clocks of the zone show twice. */
export function repeatedHoursOf(zone: string): (ns: bigint) => boolean {
  if (zone === '' || zone === 'UTC') return () => false
  const offsetAt = offsetsOf(zone)
  const isTwice = repeatedClocksOf(zone)
  return (ns) => isTwice(ns + offsetAt(ns))
}
