/**
 * Makes the inputs from repeated sections and variables. Sections are not merged: the first file or profile that has sections of a
 * kind defines all of them. Variables then change single options, or add sections. `HYPERBYTE_UDP_0_KEY` wins over `INFLUXDB_UDP_0_KEY`.
 *
 * A fault in a section stops only the first start of a switch. Otherwise the input stays off, and a warning says why.
 */

import type { ConfigSources, Origin } from '../config-sources.ts'
import { isIgnoredKey } from '../ignored-keys.ts'
import type { LoadedConfig } from '../loaded-config.ts'
import { describeFault, isLoopback, isRawValue, printListenAddress } from '../option-parsers.ts'
import type { Machine, OptionRow } from '../option-table.ts'
import { isOn, refusalOfClientAuth } from '../protective-settings.ts'
import { unknownName } from '../unknown-name.ts'
import type { Input } from './input-options.ts'
import { INPUT_KINDS, type InputKind, inputRows, inputVariable } from './input-options.ts'

type Table = Readonly<Record<string, unknown>>

/** The sections of one kind in one file or profile. */
export interface InputSections {
  readonly kind: InputKind
  readonly tables: readonly Table[]
  readonly origin: Extract<Origin, { kind: 'file' }>
  readonly isInflux: boolean
}

type Environment = ConfigSources['environment']

const PREFIXES = ['HYPERBYTE_', 'INFLUXDB_']
const VARIABLE = new RegExp(
  `^(?:${PREFIXES.join('|')})(${INPUT_KINDS.join('|').toUpperCase()})_(?:(\\d\\d?)_)?([A-Z_]+?)(_\\d+)?$`,
)

/** `sections`: in the order of the files. */
export function loadInputs(sections: readonly InputSections[], { environment, machine }: ConfigSources): Input[] {
  const variables = Object.keys(environment).flatMap((name) => (environment[name] ? (parseVariable(name) ?? []) : []))
  return INPUT_KINDS.flatMap((kind) => {
    const ofKind = sections.filter((each) => each.kind === kind && each.tables.some(hasKeys))
    const found = ofKind.find(({ origin }) => origin.profile !== null) ?? ofKind.at(0)
    const counts = variables.filter((each) => each.kind === kind).map(({ index }) => index + 1)
    return Array.from({ length: Math.max(found?.tables.length ?? 0, ...counts) }, (_, index) =>
      loadInput(kind, index, found, environment, machine),
    )
  })
}

function hasKeys(table: Table): boolean {
  return Object.keys(table).length > 0
}

export function isInputVariable(name: string): boolean {
  return parseVariable(name) !== null
}

function parseVariable(variable: string): { readonly kind: InputKind; readonly index: number } | null {
  const match = VARIABLE.exec(variable)
  if (match === null) return null
  const kind = match[1].toLowerCase() as InputKind
  const row = inputRows(kind).find(([name]) => name === match[3].toLowerCase().replaceAll('_', '-'))?.[1]
  return row !== undefined && (match[4] === undefined || row.parser.isList)
    ? { kind, index: Number(match[2] ?? 0) }
    : null
}

function loadInput(
  kind: InputKind,
  index: number,
  sections: InputSections | undefined,
  environment: Environment,
  machine: Machine,
): Input {
  const table = sections?.tables[index] ?? {}
  const rows = inputRows(kind)
  const names = rows.map(([name]) => name)
  const faults = Object.keys(table)
    .filter((name) => !names.includes(name) && !isIgnoredKey(`${kind}.${name}`))
    .map((name) => unknownName(name, names))
  const refusal = refusalOfClientAuth(table['client-auth-type'] ?? '')
  if (refusal !== null) faults.push(`client-auth-type ${refusal}`)
  const values: Record<string, unknown> = {}
  const origins: Record<string, Origin> = {}
  let isInherited = false
  for (const [name, row] of rows) {
    const variable = findVariable(
      [index, null].map((each) => inputVariable(kind, each, name)),
      name,
      environment,
    )
    const raw = variable?.raw ?? table[name]
    if (name === 'enabled' && isOn(raw)) isInherited = variable?.name.startsWith('INFLUXDB_') ?? sections!.isInflux
    const single = row.parser.isList && Array.isArray(raw) ? raw.join('\n') : raw
    values[name] = row.default(machine)
    origins[name] = { kind: 'default' }
    if (isUnset(single, row)) continue
    const parsed = isRawValue(single) ? row.parser.parse(single) : null
    if (parsed?.kind === 'value') {
      values[name] = parsed.value
      origins[name] = variable === null ? sections!.origin : { kind: 'environment', name: variable.name }
    } else faults.push(`${variable?.name ?? name} is ${parsed === null ? 'not a single value' : describeFault(parsed)}`)
  }
  const input = { kind, index, values, origins, isInherited, faults } as unknown as Input
  return isExposed(input) ? { ...input, faults: [...faults, describeExposure(input)] } : input
}

/** As in InfluxDB, an empty string and the number 0 mean the default. */
function isUnset(raw: unknown, { parser }: OptionRow<unknown>): boolean {
  if (raw === undefined || raw === '') return true
  return /^0s?$/.test(String(raw)) && parser.parse(String(raw)).kind === 'fault'
}

/** A list is `NAME=a,b`, or `NAME_0=a` and `NAME_1=b`. A comma between the tags of a template does not end the template. */
function findVariable(suffixes: readonly string[], option: string, environment: Environment) {
  for (const name of PREFIXES.flatMap((prefix) => suffixes.map((suffix) => prefix + suffix))) {
    const items: string[] = []
    while (environment[`${name}_${items.length}`]) items.push(environment[`${name}_${items.length}`]!)
    if (items.length > 0) return { name: `${name}_0`, raw: items }
    const raw = environment[name]
    if (!raw) continue
    if (option === 'templates') return { name, raw: raw.split(/,(?![^\s,=]+=)/) }
    return { name, raw: option === 'tags' ? raw.split(',') : raw }
  }
  return null
}

function isExposed(input: Input): boolean {
  const { enabled, insecure, 'bind-address': address } = input.values
  const hasLogin = input.kind === 'collectd' && input.values['security-level'] !== 'none'
  return enabled && !insecure && !hasLogin && !isLoopback(address.host)
}

function describeExposure({ kind, index, origins }: Input): string {
  const variable = `HYPERBYTE_${inputVariable(kind, index, 'insecure')}=true`
  const line = origins['enabled'].kind === 'file' ? 'add the line `insecure = true` to its section' : `set ${variable}`
  const other = kind === 'collectd' ? 'set security-level' : 'bind it to 127.0.0.1'
  return `other machines could write to it without a login; ${line} if the network is protected, or ${other}`
}

/** Identifies the port of an input in the record of a switch: `udp :8089`. */
export function listenerOf({ kind, values }: Input): string {
  return `${kind} ${printListenAddress(values['bind-address'])}`
}

/** The inputs that `http.insecure` covers if the switch has the consent. */
export function inputsNeedingConsent({ values, inputs }: LoadedConfig): Input[] {
  if (values['http.auth-enabled'] || !values['http.insecure']) return []
  return inputs.filter((input) => input.isInherited && isExposed(input) && input.origins['insecure'].kind === 'default')
}

export function withConsent(config: LoadedConfig, allowed: readonly Input[]): LoadedConfig {
  const allow = (input: Input) =>
    ({
      ...input,
      values: { ...input.values, insecure: true },
      origins: { ...input.origins, insecure: config.origins['http.insecure'] },
      faults: input.faults.filter((fault) => fault !== describeExposure(input)),
    }) as Input
  const inputs = config.inputs.map((input) => (allowed.includes(input) ? allow(input) : input))
  return { ...withInputs(config, inputs), openInputs: allowed.map(listenerOf) }
}

/** Replaces the inputs and their warnings. */
export function withInputs(config: LoadedConfig, inputs: readonly Input[]): LoadedConfig {
  const outdated = config.inputs.flatMap(warningsOfInput)
  const others = config.warnings.filter((warning) => !outdated.includes(warning))
  return { ...config, inputs, warnings: [...others, ...inputs.flatMap(warningsOfInput)] }
}

/** A line for each input of InfluxDB that would stay off. */
export function faultsOfInherited(inputs: readonly Input[]): string[] {
  return inputs
    .filter(({ isInherited }) => isInherited)
    .flatMap((input) => {
      const off = `HYPERBYTE_${inputVariable(input.kind, input.index, 'enabled')}=false`
      return warningsOfInput(input).map((text) => `${text}. To start without this input, set ${off}`)
    })
}

/** None for an input without faults. */
export function warningsOfInput(input: Input): string[] {
  if (input.faults.length === 0) return []
  const file = Object.values(input.origins).find((origin) => origin.kind === 'file')
  return [`${file === undefined ? '' : `${file.path}: `}the input ${describeFaults(input)}`]
}

/** For the last line of a check. Null when all enabled inputs can start. */
export function describeInputsOff(inputs: readonly Input[]): string | null {
  const off = inputs.filter(({ values, faults }) => values.enabled && faults.length > 0)
  return off.map((input) => `the enabled input ${describeFaults(input)}`).join('; and ') || null
}

function describeFaults({ kind, values, faults }: Input): string {
  return `[[${kind}]] on ${printListenAddress(values['bind-address'])} stays off: ${faults.join('; ')}`
}

export function isTcpInput(input: Input): boolean {
  return input.kind === 'opentsdb' || (input.kind === 'graphite' && input.values.protocol === 'tcp')
}
