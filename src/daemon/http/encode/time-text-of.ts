/**
 * Returns the writer for a frame's times, in UTC or a time zone. Each writer is kept, because it remembers the text of
 * the last day.
 */

import { TimeText } from '../../../engine/index.js'
import { zoneOffsetsOf } from './zone-offsets.js'

const UTC = new TimeText()

/** The names of zones come from queries, so the number of kept writers is limited. */
const ZONE_COUNT_MAX = 64

const zones = new Map<string, TimeText>()

export function timeTextOf(timeZone: string | undefined): TimeText {
  if (timeZone === undefined || timeZone === 'UTC') return UTC
  let time = zones.get(timeZone)
  if (time === undefined) {
    if (zones.size >= ZONE_COUNT_MAX) zones.clear()
    time = new TimeText(zoneOffsetsOf(timeZone))
    zones.set(timeZone, time)
  }
  return time
}
