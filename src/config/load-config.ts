/**
 * Makes checked values from flags, environment and files, each with its origin. The first of these that has a value wins:
 * flag, `HYPERBYTE_…` variable (or `HYPERBYTEDB__SECTION__KEY`), `HYPERBYTE_…_FILE` for secrets, `INFLUXDB_…` variable (with
 * `--from-influxdb`), `[profile.NAME.…]` tables, the files in their order.
 * Checks everything before it throws, so that one error lists all faults.
 */

import { parse as parseToml, TomlError } from 'smol-toml'
import { withoutCredentials } from '../client/address-login.ts'
import type { ConfigFile, ConfigSources, Layer, OptionCandidate, Origin } from './config-sources.ts'
import { fitCache, fitValue, MEMORY_PARTS } from './fit-tuning.ts'
import { IGNORED_KEYS, isIgnoredKey } from './ignored-keys.ts'
import {
  INFLUX_FOLDER_KEYS,
  type InfluxFolders,
  influxName,
  isInfluxFile,
  joinRootCa,
  presentNameOf,
} from './influx-file.ts'
import { findOpenBackupPort, INMEM_LIMITS, type InfluxKeys, isTsi1, judgeInfluxKeys } from './influx-keys.ts'
import { INPUT_KINDS, inputRows } from './inputs/input-options.ts'
import { type InputSections, isInputVariable, loadInputs, warningsOfInput } from './inputs/load-inputs.ts'
import type { LoadedConfig } from './loaded-config.ts'
import { boolean, describeFault, isLoopback, isRawValue, printListenAddress, type RawValue } from './option-parsers.ts'
import {
  CONFIG_KEYS,
  CONNECTION_KEYS,
  type ConfigKey,
  type ConfigValues,
  type ConnectionKey,
  environmentName,
  optionRow,
} from './option-table.ts'
import { AUTH_SWITCH, isOff, isOn, mayAskForProtection, refusalOfVariable } from './protective-settings.ts'
import { unknownName } from './unknown-name.ts'

/** Lists all faults, one line each. */
export class ConfigError extends Error {
  readonly faults: readonly string[]

  constructor(faults: readonly string[]) {
    super(faults.length === 1 ? `configuration: ${faults[0]}` : `configuration:\n  ${faults.join('\n  ')}`)
    this.name = 'ConfigError'
    this.faults = faults
  }
}

interface Findings {
  readonly faults: string[]
  readonly warnings: string[]
  /** InfluxDB's keys in the files and the chosen profile. They are judged when all values are known. */
  readonly influxKeys: InfluxKeys[]
  /** The input sections of the files and the chosen profile, in the order of the files. */
  readonly inputSections: InputSections[]
  /** Collects InfluxDB's directories, if they name a source. The first value of each wins. */
  readonly influxFolders?: InfluxFolders
}

function noFindings(): Findings {
  return { faults: [], warnings: [], influxKeys: [], inputSections: [] }
}

export function loadConfig(sources: ConfigSources): LoadedConfig {
  const ofSource = sources.isFromInfluxdb ? { influxFolders: {} } : {}
  const findings = { ...noFindings(), ...ofSource }
  const { inherited, ...resolved } = resolveOptions(sources, CONFIG_KEYS, findings)
  const loaded = resolved as Pick<LoadedConfig, 'values' | 'origins'>
  if (loaded.origins['http.auth-enabled'].kind === 'default' && sources.isAuthDefault?.(loaded.values['data.dir']))
    Object.assign(loaded.values, { 'http.auth-enabled': true })
  const isLimitSet = loaded.origins['memory.limit'].kind !== 'default'
  findings.warnings.push(...fitCache(loaded.values, inherited, sources.machine, isLimitSet))
  checkForeignVariables(sources.environment, loaded.values, findings)
  for (const keys of findings.influxKeys) {
    const { faults, warnings } = judgeInfluxKeys(keys, loaded.values)
    findings.faults.push(...faults)
    findings.warnings.push(...warnings)
  }
  if (sources.ofVersion2 && !loaded.values['http.auth-enabled'])
    findings.faults.push('InfluxDB 2.x always has authentication, so do not turn http.auth-enabled off')
  checkTogether(loaded.values, loaded.origins, findings)
  if (sources.faults !== undefined) sources.faults.push(...findings.faults)
  else if (findings.faults.length > 0) throw new ConfigError(findings.faults)
  const inputs = loadInputs(findings.inputSections, sources)
  const openBackupPort = findOpenBackupPort(sources.environment[influxName('bind-address')], findings.influxKeys)
  return {
    ...loaded,
    ...ofSource,
    openBackupPort,
    inputs,
    warnings: [...findings.warnings, ...inputs.flatMap(warningsOfInput)],
  }
}

export interface LoadedConnection {
  readonly values: Pick<ConfigValues, ConnectionKey>
  readonly origins: Readonly<Record<ConnectionKey, Origin>>
}

/** Loads only the options of commands that talk to a server. Faults in other sections do not stop such a command. */
export function loadConnection(sources: ConfigSources): LoadedConnection {
  const findings = noFindings()
  const { values, origins } = resolveOptions(sources, CONNECTION_KEYS, findings)
  if (findings.faults.length > 0) throw new ConfigError(findings.faults)
  return { values, origins } as LoadedConnection
}

/** Reports faults only in the sections of `keys`. */
function resolveOptions(sources: ConfigSources, keys: readonly ConfigKey[], findings: Findings) {
  const layers = [
    readFlags(sources.flags),
    readEnvironment(sources, keys, findings),
    ...(sources.ofVersion2 ? [sources.ofVersion2] : []),
    readInfluxVariables(sources.environment, findings),
    ...readFiles(sources, keys, findings),
  ]
  let { machine } = sources
  const values: Record<string, unknown> = {}
  const origins: Record<string, Origin> = {}
  const inherited = new Set<ConfigKey>()
  for (const key of keys) {
    const row = optionRow(key)
    values[key] = row.default(machine)
    origins[key] = { kind: 'default' }
    // Check lower layers as well, so that a fault in a file is found even when a flag hides it.
    for (const layer of [...layers].reverse()) {
      const candidate = layer.get(key)
      if (candidate === undefined) continue
      const parsed = row.parser.parse(candidate.raw)
      if (parsed.kind === 'fault') {
        const shown = row.isSecret ? '' : ` ${JSON.stringify(withoutCredentials(String(candidate.raw)))}`
        const fault = `${candidate.where}${shown} is ${describeFault(parsed)}`
        const fitted = candidate.isInherited ? fitValue(key, candidate.raw, machine) : undefined
        if (fitted === undefined) {
          findings.faults.push(fault)
          continue
        }
        findings.warnings.push(`${fault}; the server uses ${row.parser.print(fitted)}`)
        values[key] = fitted
      } else values[key] = parsed.value
      if (candidate.isInherited) inherited.add(key)
      else inherited.delete(key)
      origins[key] = candidate.origin
    }
    // `memory.limit` is the first row, because the defaults of other options are shares of it.
    if (key === 'memory.limit') machine = { ...machine, memoryLimitBytes: values[key] as number }
  }
  return { values, origins, inherited }
}

function readFlags(flags: ReadonlyMap<ConfigKey, string>): Layer {
  const layer = new Map<ConfigKey, OptionCandidate>()
  for (const [key, raw] of flags) {
    const name = `--${optionRow(key).flag ?? key}`
    layer.set(key, { raw, origin: { kind: 'flag', name }, where: name })
  }
  return layer
}

function readEnvironment(
  { environment, readSecretFile }: ConfigSources,
  keys: readonly ConfigKey[],
  { faults }: Findings,
): Layer {
  const layer = new Map<ConfigKey, OptionCandidate>()
  if (isOn(environment[AUTH_SWITCH])) {
    layer.set('http.auth-enabled', {
      raw: true,
      origin: { kind: 'environment', name: AUTH_SWITCH },
      where: AUTH_SWITCH,
    })
  }
  const knownNames = new Set<string>()
  for (const key of keys) {
    const name = environmentName(key)
    const fileName = `${name}_FILE`
    knownNames.add(name)
    if (optionRow(key).isSecret) knownNames.add(fileName)
    const names = [...(optionRow(key).environment ?? []), name, doubledName(key)]
    const used = names.find((each) => environment[each] !== undefined)
    if (used !== undefined) {
      layer.set(key, { raw: environment[used]!, origin: { kind: 'environment', name: used }, where: used })
      continue
    }
    if (!optionRow(key).isSecret) continue
    const secretPath = environment[fileName]
    if (secretPath === undefined) continue
    try {
      const secret = readSecretFile(secretPath).replace(/\r?\n$/, '')
      layer.set(key, { raw: secret, origin: { kind: 'environment', name: fileName }, where: fileName })
    } catch (error) {
      faults.push(`${fileName}: cannot read ${secretPath}: ${(error as Error).message}`)
    }
  }
  const sectionPrefix = sectionPrefixOf(keys)
  for (const name of Object.keys(environment)) {
    if (sectionPrefix.test(name) && !knownNames.has(name)) faults.push(unknownName(name, [...knownNames]))
  }
  return layer
}

/** As in influxd, an empty variable counts as unset, and a boolean may be `True` or `t`. */
function readInfluxVariables(environment: ConfigSources['environment'], { influxFolders }: Findings): Layer {
  const layer = new Map<ConfigKey, OptionCandidate>()
  if (influxFolders === undefined) return layer
  const set = (key: ConfigKey, raw: RawValue, name: string) =>
    layer.set(key, { raw, origin: { kind: 'environment', name }, where: name, isInherited: true })
  for (const key of INFLUX_FOLDER_KEYS) influxFolders[key] = environment[influxName(key)] || undefined
  for (const key of CONFIG_KEYS) {
    const raw = environment[influxName(key)]
    if (!raw || key === 'data.dir') continue
    const isSwitch = optionRow(key).parser === boolean && (isOn(raw) || isOff(raw))
    set(key, isSwitch ? isOn(raw) : raw, influxName(key))
  }
  const index = influxName('data.index-version')
  if (environment[index] === 'tsi1') for (const key of INMEM_LIMITS) set(key, 0, index)
  return layer
}

/** Checks variables that look like ours and are in none of our sections. */
function checkForeignVariables(
  environment: ConfigSources['environment'],
  values: ConfigValues,
  { faults, warnings }: Findings,
): void {
  const sectionPrefix = sectionPrefixOf(CONFIG_KEYS)
  const doubled = new Set(CONFIG_KEYS.map(doubledName))
  for (const [name, raw = ''] of Object.entries(environment)) {
    if (!/^HYPERBYTE(DB)?_/.test(name) || sectionPrefix.test(name) || doubled.has(name) || isInputVariable(name))
      continue
    if (name === AUTH_SWITCH && isOn(raw)) {
      if (!values['http.auth-enabled'])
        faults.push(`${name} turns authentication on, and another variable turns it off`)
      continue
    }
    const refusal = refusalOfVariable(name, raw)
    if (refusal !== null) faults.push(`${name} ${refusal}`)
    else if (name === AUTH_SWITCH) {
      if (values['http.auth-enabled']) warnings.push(`${name} does not turn authentication off; ignored`)
    }
    // Other servers read this spelling too and have more options, so an unknown name is only a warning.
    else if (name.startsWith('HYPERBYTEDB__')) warnings.push(`${name} has no meaning here; ignored`)
  }
}

function sectionPrefixOf(keys: readonly ConfigKey[]): RegExp {
  return new RegExp(`^HYPERBYTE_(${[...sectionsOf(keys)].join('|').replaceAll('-', '_')})_`, 'i')
}

/** `http.bind-address` → `HYPERBYTEDB__HTTP__BIND_ADDRESS`. */
function doubledName(key: ConfigKey): string {
  const [section, name] = key.split('.')
  return `HYPERBYTEDB__${section}__${name}`.replaceAll('-', '_').toUpperCase()
}

function sectionsOf(keys: readonly ConfigKey[]): Set<string> {
  return new Set(keys.map((key) => key.split('.')[0]))
}

/** Profile tables of every file win over the plain keys of every file. */
function readFiles({ files, profile }: ConfigSources, keys: readonly ConfigKey[], findings: Findings): Layer[] {
  const isEverything = keys.length === CONFIG_KEYS.length
  const sections = sectionsOf(keys)
  const profileLayers: Layer[] = []
  const plainLayers: Layer[] = []
  let isProfileFound = profile === null
  for (const file of files) {
    const { profile: profiles, ...plain } = parseFile(file, findings)
    const asked = (table: Record<string, unknown>) => (isEverything ? table : pick(table, sections))
    const isInflux = isInfluxFile(
      file.path,
      Array.from(flattenTable(plain), ([key]) => key),
    )
    plainLayers.push(readTable(asked(plain), { path: file.path, profile: null, isInflux }, findings))
    for (const [name, table] of Object.entries(isTable(profiles) ? profiles : {})) {
      if (!isTable(table)) {
        findings.faults.push(`${file.path}: profile.${name} is not a table`)
        continue
      }
      const ofProfile = name === profile ? findings : { ...findings, influxKeys: [], inputSections: [] }
      const layer = readTable(asked(table), { path: file.path, profile: name, isInflux: false }, ofProfile)
      if (name !== profile) continue
      profileLayers.push(layer)
      isProfileFound = true
    }
  }
  if (!isProfileFound) findings.faults.push(`no file has a table [profile.${profile}]`)
  return [...profileLayers, ...plainLayers]
}

/** Names of the tables [profile.NAME]; none when the file is not valid TOML. */
export function profileNames(file: ConfigFile): readonly string[] {
  const { profile } = parseFile(file, noFindings())
  return isTable(profile) ? Object.keys(profile) : []
}

function pick(table: Record<string, unknown>, names: ReadonlySet<string>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(table).filter(([name]) => names.has(name)))
}

function parseFile(file: ConfigFile, { faults }: Findings): Record<string, unknown> {
  if (file.text.includes('\0')) {
    faults.push(`${file.path} is written in UTF-16; save it as UTF-8`)
    return {}
  }
  const text = file.text.replace(/^\uFEFF/, '')
  try {
    return parseToml(text, { integersAsBigInt: 'asNeeded' })
  } catch (error) {
    if (!(error instanceof TomlError)) throw error
    const reason = error.message.split('\n')[0].replace('Invalid TOML document: ', '')
    const cause = explainLine(text.split('\n')[error.line - 1] ?? '')
    faults.push(`${file.path}:${error.line}:${error.column}: ${cause ?? reason}`)
    return {}
  }
}

/** Explains characters that word processors, web pages and chat programs put into a copied text. */
function explainLine(line: string): string | null {
  if (/\r./.test(line)) return 'the lines end with CR alone; save the file with LF or CRLF'
  if (line.trimStart().startsWith('```')) return 'the line is a code fence of Markdown; remove it'
  if (/^[^"'#]*\u00a0/.test(line)) return 'the line has a no-break space; TOML needs an ordinary one'
  const quote = /[\u2018-\u201f\u00ab\u00bb]/.exec(line)?.[0]
  return quote === undefined ? null : `${quote} is a typographic quote; TOML needs " or '`
}

function readTable(
  table: Record<string, unknown>,
  { path, profile, isInflux }: { readonly path: string; readonly profile: string | null; readonly isInflux: boolean },
  { faults, warnings, influxKeys, inputSections, influxFolders }: Findings,
): Layer {
  const layer = new Map<ConfigKey, OptionCandidate>()
  const origin = { kind: 'file', path, profile } as const
  const place = profile === null ? path : `${path} [profile.${profile}]`
  const ignored = new Map<string, unknown>()
  const unknown: string[] = []
  const rest = { ...table }
  for (const kind of INPUT_KINDS) {
    const tables = [table[kind]].flat()
    if (!tables.every(isTable)) continue
    delete rest[kind]
    const known = inputRows(kind).map(([name]) => name)
    const isHarmless = ([name, raw]: [string, unknown]) =>
      isInflux && !known.includes(name) && !isIgnoredKey(`${kind}.${name}`) && !mayAskForProtection(name, raw, known)
    const entries = tables.map((each) => Object.entries(each))
    unknown.push(
      ...entries
        .flat()
        .filter(isHarmless)
        .map(([name]) => `${kind}.${name}`),
    )
    const kept = entries.map((each) => Object.fromEntries(each.filter((entry) => !isHarmless(entry))))
    inputSections.push({ kind, tables: kept, origin, isInflux })
  }
  const written = new Map(flattenTable(rest))
  joinRootCa(written)
  for (const [name, raw] of written) {
    const key = isInflux ? presentNameOf(name) : name
    if (key !== name && written.has(key)) {
      unknown.push(name)
      continue
    }
    const where = `${place}: ${name}`
    const folderKey = INFLUX_FOLDER_KEYS.find((each) => each === key)
    if (isInflux && influxFolders !== undefined && folderKey !== undefined) {
      influxFolders[folderKey] ??= String(raw)
    } else if (isConfigKey(key)) {
      const single = Array.isArray(raw) && optionRow(key).parser.isList ? raw.join(',') : raw
      if (isRawValue(single)) layer.set(key, { raw: single, origin, where, isInherited: isInflux })
      else faults.push(`${where} is not a single value`)
    } else if (isIgnoredKey(key)) {
      ignored.set(key, raw)
    } else if (isInflux && !mayAskForProtection(key, raw, CONFIG_KEYS)) {
      unknown.push(key)
    } else {
      faults.push(`${place}: ${unknownName(key, [...CONFIG_KEYS, ...IGNORED_KEYS])}`)
    }
  }
  if (unknown.length > 0) {
    warnings.push(
      `${place}: unknown keys are ignored, as in InfluxDB; check their spelling: ${[...new Set(unknown)].join(', ')}`,
    )
  }
  if ([...ignored].some(([key, raw]) => isTsi1(key, raw))) {
    for (const key of INMEM_LIMITS) layer.set(key, { raw: 0, origin, where: `${place}: ${key}` })
  }
  influxKeys.push({ place, entries: ignored })
  return layer
}

/** `{http: {"bind-address": x}}` → `["http.bind-address", x]`. */
function* flattenTable(table: Record<string, unknown>, prefix = ''): Generator<[key: string, raw: unknown]> {
  for (const [name, raw] of Object.entries(table)) {
    if (isTable(raw)) yield* flattenTable(raw, `${prefix}${name}.`)
    else yield [`${prefix}${name}`, raw]
  }
}

/** Checks rules between options. */
function checkTogether(
  values: ConfigValues,
  origins: Record<ConfigKey, Origin>,
  { faults, influxFolders }: Findings,
): void {
  // This check comes before the metadata, so it cannot know that the data directory would turn authentication on.
  const ways =
    influxFolders === undefined
      ? 'turn authentication on (http.auth-enabled = true, also for a data directory that turns it on by itself), or set --insecure (http.insecure = true)'
      : 'add INFLUXDB_HTTP_AUTH_ENABLED=true with INFLUXDB_ADMIN_USER and INFLUXDB_ADMIN_PASSWORD to the environment, or HYPERBYTE_HTTP_INSECURE=true'
  for (const key of ['http.bind-address', 'postgres.bind-address'] as const) {
    const address = values[key]
    if (address === null || isLoopback(address.host) || values['http.auth-enabled'] || values['http.insecure']) continue
    faults.push(
      `${key} ${printListenAddress(address)} can be reached from other machines while http.auth-enabled is false; ` +
        `${ways} if the network itself is protected`,
    )
  }
  for (const key of ['http.ping-auth-enabled', 'http.pprof-auth-enabled'] as const) {
    if (values[key] && !values['http.auth-enabled'])
      faults.push(`${key} protects nothing without http.auth-enabled; turn authentication on, or remove this option`)
  }
  for (const key of ['http.shared-secret', 'cluster.secret', 'cluster.second-secret'] as const) {
    if (values[key] !== '' && Buffer.byteLength(values[key]) < 32)
      faults.push(`${key} is shorter than 32 bytes; generate a longer one with openssl rand -hex 32`)
  }
  if (values['postgres.private-key'] !== '' && values['postgres.certificate'] === '') {
    faults.push('postgres.private-key needs postgres.certificate')
  }
  if (values['tier.url'] !== '' && values['storage.engine'] === 'clickhouse') {
    faults.push('tier.url needs storage.engine = "parquet"; with ClickHouse, use ClickHouse\'s own S3 disks')
  }
  if (values['data.layout'] !== 'auto' && values['storage.engine'] === 'clickhouse') {
    faults.push('data.layout needs storage.engine = "parquet"; with ClickHouse, remove the setting')
  }
  checkCluster(values, faults)
  const parts = MEMORY_PARTS.reduce((sum, key) => sum + values[key], 0)
  if (parts > values['memory.limit'] && origins['memory.limit'].kind !== 'default') {
    faults.push(
      `memory.limit is less than the sum of ${MEMORY_PARTS.join(', ')}; raise the limit, or lower these options`,
    )
  }
  const memoryMax = values['data.cache-max-memory-size']
  const isFlushTooLate = values['data.cache-snapshot-memory-size'] > memoryMax / 2
  const isChosen = origins['data.cache-snapshot-memory-size'].kind !== 'default'
  // While one half is flushed, the other half receives writes.
  if (isFlushTooLate && isChosen) {
    faults.push(
      'data.cache-snapshot-memory-size is more than half of data.cache-max-memory-size; lower the first, or raise the second',
    )
  } else if (isFlushTooLate) {
    Object.assign(values, { 'data.cache-snapshot-memory-size': Math.floor(memoryMax / 2) })
  }
}

function checkCluster(values: ConfigValues, faults: string[]): void {
  const own = values['cluster.bind-address']
  const joined = values['cluster.join']
  if (own === null) {
    if (joined.length > 0)
      faults.push(
        'cluster.join needs cluster.bind-address (--cluster), the address at which this node listens for the other nodes',
      )
    return
  }
  const told = values['cluster.advertise-address'] ?? own
  const far = [own, told, ...joined].find(({ host }) => !isLoopback(host))
  if (far !== undefined && values['cluster.secret'] === '') {
    faults.push(
      `${printListenAddress(far)} is not a loopback address: nodes on several machines need cluster.secret, the same on each; openssl rand -hex 32 generates one`,
    )
  } else if (values['http.auth-enabled'] && values['cluster.secret'] === '') {
    faults.push(
      'with authentication, the nodes need cluster.secret, or any local process could join and read all points; set the same on each, for example from openssl rand -hex 32',
    )
  }
  if (['', '0.0.0.0', '::'].includes(told.host)) {
    faults.push(
      `${printListenAddress(told)} is not an address that other nodes can reach: set one in cluster.advertise-address`,
    )
  }
  if (values['cluster.stale-max'] > 0 && values['cluster.stale-max'] < 5000) {
    faults.push(
      'cluster.stale-max is shorter than 5s, which a leader election may take; set it to at least 5s, or to 0 for no limit',
    )
  }
  if (values['data.durability'] !== 'every_write') {
    faults.push(
      'a cluster needs data.durability = "every_write", because a node may confirm a write to the others only when it is on disk',
    )
  }
}

function isConfigKey(key: string): key is ConfigKey {
  return (CONFIG_KEYS as readonly string[]).includes(key)
}

function isTable(raw: unknown): raw is Record<string, unknown> {
  return typeof raw === 'object' && raw !== null && !Array.isArray(raw) && !(raw instanceof Date)
}
