/**
 * Checks InfluxDB's environment variables. A user who sets `INFLUXDB_HTTP_AUTH_ENABLED=true` must not get a server without
 * authentication. So the server refuses variables that decide who can reach which data, until the user sets our option.
 * A variable for a section of influxdb.conf is judged like its key in that file, also if it is unknown here.
 * The variables of inputs are options (inputs/load-inputs.ts). One warning lists all other variables.
 * With `--from-influxdb`, the variables of all options and of InfluxDB's image apply, unless the server takes the place of 2.x.
 */

import { shell } from '../engine/client.ts'
import { IGNORED_KEYS, isIgnoredKey } from './ignored-keys.ts'
import { INFLUX_FOLDER_KEYS, influxName } from './influx-file.ts'
import { isInputVariable } from './inputs/load-inputs.ts'
import { ConfigError } from './load-config.ts'
import type { LoadedConfig } from './loaded-config.ts'
import { CONFIG_KEYS, type ConfigKey, environmentName, optionRow } from './option-table.ts'
import { isOn, mayAskForProtection, refusalOfInfluxKey } from './protective-settings.ts'

/** Options that turn a protection on. */
const SWITCHES: readonly ConfigKey[] = [
  'http.auth-enabled',
  'http.https-enabled',
  'http.ping-auth-enabled',
  'http.pprof-auth-enabled',
]
/** Other options that decide who can reach which data. */
const DECISIVE: readonly ConfigKey[] = [
  'http.bind-address',
  'http.shared-secret',
  'http.https-certificate',
  'http.https-private-key',
  'tls.min-version',
  'subscriber.ca-certs',
  'data.dir',
]
/** Refused too, because the file that it names may set any of them. */
const CONFIG_PATH = 'INFLUXDB_CONFIG_PATH'
/** InfluxDB's container makes the first admin with it. Without an admin, any client may become the first one. */
const ADMIN_PASSWORD = 'INFLUXDB_ADMIN_PASSWORD'
/** InfluxDB's image sets up an empty volume with these. */
const OF_IMAGE = /^INFLUXDB_(DB|ADMIN_(USER|PASSWORD)|(READ_|WRITE_)?USER(_PASSWORD)?)$/
/** A section of influxdb.conf, the index of an input, a key, and the index in a list. */
const OF_SECTION =
  /^INFLUXDB_(META|DATA|COORDINATOR|RETENTION|MONITOR|HTTP|SUBSCRIBER|TLS|UDP|GRAPHITE|COLLECTD|OPENTSDB)_(?:\d+_)?(\w+?)(?:_\d+)?$/
/** Kubernetes makes these from the name of a service, such as `influxdb-http`. */
const OF_SERVICE = /_SERVICE_(HOST|PORT)|_PORT(_\d+_[A-Z_]+)?$/

export interface InfluxEnvironment {
  readonly environment: Readonly<Record<string, string | undefined>>
  /** Whether a configuration file was named. */
  readonly isFileNamed: boolean
}

/** Adds warnings for ignored variables. Throws `ConfigError` when a variable contradicts the configuration. */
export function checkInfluxEnvironment(
  config: LoadedConfig,
  { environment, isFileNamed }: InfluxEnvironment,
): LoadedConfig {
  if (config.version2?.ignoresVersion1) return config
  const names = Object.keys(environment).filter((name) => /^INFLUXDB_[A-Z]/.test(name) && environment[name] !== '')
  const isFromInfluxdb = config.influxFolders !== undefined
  const faults: string[] = []
  const warnings = [...config.warnings]
  const ignored: string[] = []
  for (const name of names.sort()) {
    const raw = environment[name]!
    const key = [...SWITCHES, ...DECISIVE].find((each) => influxName(each) === name)
    // A variable of ours must not turn a protection off, so those are still checked.
    if (isFromInfluxdb && appliesToSwitch(name) && !SWITCHES.some((each) => each === key)) continue
    const refusal = refusalOfOther(config, name, raw)
    if (name === CONFIG_PATH) {
      if (!isFileNamed)
        faults.push(
          `${name} is a variable of InfluxDB; to read that file, start the server with ${shell`--config ${raw}`}`,
        )
    } else if (key !== undefined) {
      if (!isContradicted(config, key, raw)) continue
      const flag = optionRow(key).flag
      const also = flag === undefined ? '' : ` or --${flag}`
      faults.push(`${name} is a variable of InfluxDB; use ${environmentName(key)}${also} instead`)
    } else if (refusal !== null) faults.push(`${name} ${refusal}`)
    else if (!isInputVariable(name)) ignored.push(name)
  }
  if (faults.length > 0) throw new ConfigError(faults)
  if (ignored.length > 0) {
    warnings.push(`variables of InfluxDB have no meaning here and are ignored: ${ignored.join(', ')}`)
  }
  return { ...(isFromInfluxdb ? withFirstAdmin(config, environment) : config), warnings }
}

/** Unlike InfluxDB's image, this also applies to copied data without an admin, where any client could become the first one. */
function withFirstAdmin(config: LoadedConfig, environment: InfluxEnvironment['environment']): LoadedConfig {
  const { values, origins } = config
  const password = environment[ADMIN_PASSWORD]
  if (!password || !values['http.auth-enabled'] || values['http.admin-password'] !== '') return config
  const user = environment['INFLUXDB_ADMIN_USER'] || values['http.admin-user']
  return {
    ...config,
    values: { ...values, 'http.admin-user': user, 'http.admin-password': password },
    origins: { ...origins, 'http.admin-password': { kind: 'environment', name: ADMIN_PASSWORD } },
  }
}

function appliesToSwitch(name: string): boolean {
  const keys = [...CONFIG_KEYS, ...INFLUX_FOLDER_KEYS, 'data.index-version']
  return OF_IMAGE.test(name) || keys.some((key) => influxName(key) === name)
}

/** In InfluxDB a variable wins over the file. So only a flag or a variable of ours overrules it, and never to turn a protection off. */
function isContradicted({ values, origins }: LoadedConfig, key: ConfigKey, raw: string): boolean {
  if (SWITCHES.includes(key)) return isOn(raw) && values[key] !== true
  const { kind } = origins[key]
  if (kind === 'flag' || kind === 'environment' || (kind === 'file' && key === 'data.dir')) return false
  const parsed = optionRow(key).parser.parse(raw)
  return parsed.kind === 'fault' || JSON.stringify(parsed.value) !== JSON.stringify(values[key])
}

/** For a variable that has no option here. */
function refusalOfOther({ values }: LoadedConfig, name: string, raw: string): string | null {
  if (name === ADMIN_PASSWORD && values['http.auth-enabled'] && values['http.admin-password'] === '') {
    return 'creates no admin here, and until there is one, any client can become it; set HYPERBYTE_HTTP_ADMIN_PASSWORD and HYPERBYTE_HTTP_ADMIN_USER instead'
  }
  const [, section, rest] = OF_SECTION.exec(name) ?? []
  if (section === undefined || isInputVariable(name) || OF_SERVICE.test(name)) return null
  const written = `${section}.${rest.replaceAll('_', '-')}`.toLowerCase()
  if (written === 'subscriber.root-ca-paths')
    return 'is not read here; list these files in HYPERBYTE_SUBSCRIBER_CA_CERTS'
  const key = [...CONFIG_KEYS, ...IGNORED_KEYS].find((each) => influxName(each) === influxName(written))
  if (key !== undefined || isIgnoredKey(written)) return refusalOfInfluxKey(key ?? written, raw, values)
  return mayAskForProtection(written, raw, CONFIG_KEYS)
    ? 'is unknown here, and may ask for a protection that the server would not provide; correct its name, or remove it'
    : null
}
