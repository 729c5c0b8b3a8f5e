/**
 * Flags of commands that read the server's configuration: the file, the profile, and a flag for each option that has one
 * in the table of options.
 */

import { Flags } from '@oclif/core'
import type { LoadedConfig } from '../../config/load-config.js'
import { CONFIG_KEYS, type ConfigKey, optionRow } from '../../config/option-table.js'

export const configFlags = {
  config: Flags.string({
    helpValue: 'FILE',
    env: 'HYPERBYTE_CONFIG',
    summary: 'Configuration file [default: ./hyperbyte.toml if there is one].',
  }),
  profile: Flags.string({
    env: 'HYPERBYTE_PROFILE',
    helpValue: 'NAME',
    summary: 'Apply the tables [profile.NAME.…] of the configuration.',
  }),
  'data-dir': optionFlag('data.dir', 'DIR'),
  'from-influxdb': Flags.string({
    helpValue: 'DIR',
    env: 'HYPERBYTE_FROM_INFLUXDB',
    summary:
      "The directory of a stopped InfluxDB 1.x, which the server's first start copies. INFLUXDB_* variables then apply.",
  }),
  bind: optionFlag('http.bind-address', 'HOST:PORT'),
  postgres: optionFlag('postgres.bind-address', 'HOST:PORT'),
  'postgres-dialect': optionFlag('postgres.dialect', 'postgresql|duckdb'),
  cluster: optionFlag('cluster.bind-address', 'HOST:PORT'),
  join: optionFlag('cluster.join', 'HOST:PORT,…'),
  tier: optionFlag('tier.url', 's3://BUCKET/PREFIX'),
  storage: optionFlag('storage.engine', 'parquet|clickhouse'),
  clickhouse: optionFlag('clickhouse.url', 'URL,…'),
  insecure: Flags.boolean({ summary: optionRow('http.insecure').text }),
  'log-format': optionFlag('logging.format', 'auto|pretty|json'),
  'log-level': optionFlag('logging.level', 'LEVEL'),
}

type ConfigFlagValues = { readonly [name: string]: unknown; readonly config?: string; readonly profile?: string }

export async function readConfigFromFlags(flags: ConfigFlagValues): Promise<LoadedConfig> {
  const { readConfig } = await import('../../config/read-config.js')
  return readConfig({
    flags: givenOptions(flags),
    configFile: namedFile(flags),
    isFromInfluxdb: Boolean(flags['from-influxdb']),
    profile: flags.profile ?? null,
  })
}

/** Reads the configuration as `serve` does, and also checks the first admin, the files that it names, and InfluxDB's environment variables. */
export async function readServerConfig(flags: ConfigFlagValues): Promise<LoadedConfig> {
  const { checkFirstAdmin } = await import('../../config/check-first-admin.js')
  const { checkInfluxEnvironment } = await import('../../config/influx-environment.js')
  const { checkCertificate } = await import('../../config/read-certificate.js')
  const { readSubscriberCa } = await import('../../config/read-subscriber-ca.js')
  const { checkInputFiles } = await import('../../config/inputs/read-input-files.js')
  const config = checkInputFiles(await readConfigFromFlags(flags))
  checkFirstAdmin(config)
  readSubscriberCa(config.values)
  const isFileNamed = namedFile(flags) !== null
  return checkCertificate(checkInfluxEnvironment(config, { environment: process.env, isFileNamed }), Date.now())
}

export function givenOptions(flags: ConfigFlagValues): Map<ConfigKey, string> {
  const given = new Map<ConfigKey, string>()
  for (const key of CONFIG_KEYS) {
    const { flag } = optionRow(key)
    if (flag !== undefined && flags[flag] !== undefined) given.set(key, String(flags[flag]))
  }
  return given
}

function namedFile(flags: ConfigFlagValues): string | null {
  return flags.config ?? (flags['from-influxdb'] ? process.env['INFLUXDB_CONFIG_PATH'] || null : null)
}

function optionFlag(key: ConfigKey, helpValue: string) {
  return Flags.string({ helpValue, summary: optionRow(key).text })
}
