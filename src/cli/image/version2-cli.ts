/** The `influx` of InfluxDB 2.x. Health checks need `influx ping`. Each other command fails, and names its counterpart. */

import { writeSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { readInfluxdSettings } from '../../config/influxd-settings.js'
import { OperationError } from '../failure/operation-error.js'

const COUNTERPARTS: ReadonlyMap<string, string | null> = new Map([
  ['auth', 'hyperbyte token'],
  ['backup', 'hyperbyte backup'],
  ['bucket', 'hyperbyte db'],
  ['config', 'the variables HYPERBYTE_HOST and HYPERBYTE_TOKEN'],
  ['delete', 'hyperbyte query with a DELETE statement'],
  ['query', 'hyperbyte query --flux'],
  ['restore', 'hyperbyte restore, or hyperbyte backfill run --source DIR for a backup of InfluxDB'],
  ['server-config', 'hyperbyte config show'],
  ['setup', 'the variables DOCKER_INFLUXDB_INIT_*, or POST /api/v2/setup'],
  ['task', 'hyperbyte task'],
  ['telegrafs', 'the routes at /api/v2/telegrafs'],
  ['user', 'hyperbyte user'],
  ['v1', 'hyperbyte user and hyperbyte shell; a database needs no mapping'],
  ['version', 'hyperbyte --version'],
  ['write', 'hyperbyte write, or hyperbyte import for a file'],
  ...'apply dashboards export org remote replication secret stacks template'
    .split(' ')
    .map((name) => [name, null] as const),
])

export function isVersion2Command(word = ''): boolean {
  return word === 'ping' || COUNTERPARTS.has(word)
}

/** Returns the arguments for `hyperbyte`. */
export function prepareVersion2Command(name: string, args: readonly string[]): string[] {
  if (name !== 'ping') {
    const counterpart = COUNTERPARTS.get(name)
    throw new OperationError(`this is HyperbyteDB, which has no influx ${name}`, {
      exit: 'usage',
      hint: counterpart ? `use ${counterpart}` : 'it lacks this feature; see docs/reference/influxdb-2.md',
    })
  }
  const { values } = parseArgs({ args: [...args], options: { host: { type: 'string' } }, strict: false })
  const host = values.host || process.env['INFLUX_HOST'] || process.env['HYPERBYTE_HOST']
  // A certificate seldom names localhost.
  const isUnverified = !host || values['skip-verify'] || process.env['INFLUX_SKIP_VERIFY'] === 'true'
  process.once('exit', (code) => code === 0 && writeSync(1, 'OK\n'))
  return ['ping', '--quiet', '--host', String(host || ownUrl()), ...(isUnverified ? ['--insecure'] : [])]
}

function ownUrl(): string {
  const settings = readInfluxdSettings(process.env)
  const port = settings.get('http-bind-address')?.raw.split(':').at(-1) ?? 8086
  return `${settings.has('tls-cert') && settings.has('tls-key') ? 'https' : 'http'}://127.0.0.1:${port}`
}
