/** Versions that the server reports. Clients make decisions by those of InfluxDB; the last is our own. */

import { readFileSync } from 'node:fs'

/** Chronograf takes a version with `-c` for InfluxDB Enterprise, and one with `relay` for a relay. */
export const INFLUXDB_VERSION = '1.8.10'
export const INFLUXDB_2_VERSION = 'v2.9.1'
export const INFLUXDB_BUILD = 'OSS'

export const PROGRAM_VERSION = readOwnVersion()

function readOwnVersion(): string {
  const text = readFileSync(new URL('../../../package.json', import.meta.url), 'utf8')
  const parsed: unknown = JSON.parse(text)
  const isManifest = typeof parsed === 'object' && parsed !== null && 'version' in parsed
  return isManifest ? String(parsed.version) : 'unknown'
}
