/** Returns UTC offsets of a time zone, each valid for a quarter of an hour, as in the engine. */

import type { ZoneOffset } from '../../../engine/index.js'
import { zoneOffsetOf } from '../../../engine/index.js'

const QUARTER_NS = 900_000_000_000n

/** `zone`: an IANA name that exists. */
export function zoneOffsetsOf(zone: string): (timeNs: bigint) => ZoneOffset {
  const offsetAt = zoneOffsetOf(zone)
  return (timeNs) => {
    const sinceStart = timeNs % QUARTER_NS
    const startNs = timeNs - (sinceStart < 0n ? sinceStart + QUARTER_NS : sinceStart)
    return { offsetNs: offsetAt(startNs), startNs, endNs: startNs + QUARTER_NS }
  }
}
