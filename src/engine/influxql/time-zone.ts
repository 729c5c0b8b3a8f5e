/**
 * Time zones by IANA name, from the platform's own data.
 */

import { LOCAL_ZONE } from '../domain/zone-offset.js'

/** Returns the name when the zone exists ('' is UTC), otherwise null. As in InfluxDB, offsets such as `+01:00` are no zones. */
export function zoneOf(name: string): string | null {
  if (name === '' || name === 'UTC') return 'UTC'
  if (name === LOCAL_ZONE) return name
  if (!/^[A-Z]/.test(name)) return null
  try {
    new Intl.DateTimeFormat('en-US', { timeZone: name })
    return name
  } catch {
    return null
  }
}
