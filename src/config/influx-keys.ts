/**
 * Judges the keys of an InfluxDB 1.x configuration file that are no options here. A key that asks for protection is a fault. An
 * enabled input gets a warning of its own, because its senders lose their points. One warning lists all other keys.
 */

import type { ConfigValues } from './option-table.js'
import { isOn, refusalOfInfluxKey } from './protective-settings.js'

/** InfluxDB's listeners besides HTTP, by their section. */
export const INPUT_NAMES: ReadonlyMap<string, string> = new Map([
  ['udp', 'UDP'],
  ['graphite', 'Graphite'],
  ['collectd', 'collectd'],
  ['opentsdb', 'OpenTSDB'],
])

/** InfluxDB applies them only with the index `inmem`. */
export const INMEM_LIMITS = ['data.max-series-per-database', 'data.max-values-per-tag'] as const

/** The ignored keys of one file or profile, with their values. */
export interface InfluxKeys {
  readonly place: string
  readonly entries: ReadonlyMap<string, unknown>
}

export function isTsi1(key: string, raw: unknown): boolean {
  return key === 'data.index-version' && raw === 'tsi1'
}

export function judgeInfluxKeys(
  { place, entries }: InfluxKeys,
  values: ConfigValues,
): { readonly faults: readonly string[]; readonly warnings: readonly string[] } {
  const faults: string[] = []
  const warnings = [...INPUT_NAMES].flatMap(([section, name]) =>
    tablesOf(section, entries)
      .filter(({ enabled }) => isOn(enabled))
      .map((table) => `${place}: ${describeInput(name, table)}`),
  )
  const ignored: string[] = []
  for (const [key, raw] of entries) {
    if (INPUT_NAMES.has(key.split('.')[0])) continue
    const refusal = refusalOfInfluxKey(key, raw, values)
    if (refusal !== null) faults.push(`${place}: ${key} ${refusal}`)
    else if (isTsi1(key, raw)) warnings.push(...describeTsi1(values).map((text) => `${place}: ${text}`))
    else ignored.push(key)
  }
  if (ignored.length > 0) {
    warnings.push(`${place}: keys of InfluxDB have no meaning here and are ignored: ${ignored.join(', ')}`)
  }
  return { faults, warnings }
}

type Table = Readonly<Record<string, unknown>>

/** `[[udp]]` is one entry with a list of tables; `[udp]` has an entry for each key. */
function tablesOf(section: string, entries: InfluxKeys['entries']): readonly Table[] {
  const list = entries.get(section)
  if (Array.isArray(list)) return list
  const own = [...entries].filter(([key]) => key.startsWith(`${section}.`))
  return [Object.fromEntries(own.map(([key, raw]) => [key.slice(section.length + 1), raw]))]
}

export function describeInput(name: string, { 'bind-address': address, database }: Table = {}): string {
  const at = address === undefined ? '' : ` on ${String(address)}`
  const into = database === undefined ? '' : ` for the database ${JSON.stringify(String(database))}`
  return (
    `the ${name} input${at}${into} is enabled, but this server has no such input and will not receive its points; ` +
    'let them write over HTTP, or relay their points with Telegraf'
  )
}

/** A variable may have turned a limit on again. */
function describeTsi1(values: ConfigValues): string[] {
  const off = INMEM_LIMITS.filter((key) => values[key] === 0)
  if (off.length === 0) return []
  const limits = `${off.join(' and ')} ${off.length === 1 ? 'is' : 'are'} off`
  return [`${limits}, as in InfluxDB with index-version = "tsi1"; remove that key to have limits`]
}
