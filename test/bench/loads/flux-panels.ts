/**
 * The panels of `fleet` and `home` in Flux. A script takes its range, measurement and tags from the panel's InfluxQL, so that both read
 * the same points. Like a query editor, it has one filter for each of them.
 */
import { DATABASE } from '../server-kinds.js'
import { LAST_DAY_PANEL, YEAR_PANEL } from './home.js'

const windows = (every: string, fn: string, createEmpty = false) =>
  `aggregateWindow(every: ${every}, fn: ${fn}, createEmpty: ${createEmpty})`
const group = (...columns: string[]) => `group(columns: ${JSON.stringify(columns)})`
const value = (expression: string) => `map(fn: (r) => ({r with _value: ${expression}}))`
const RATE = 'derivative(unit: 1s, nonNegative: true)'
const PREVIOUS = 'fill(usePrevious: true)'

/** The results of each panel: the fields, and the steps after the filters. */
const RESULTS: Record<string, Record<string, string[]>> = {
  'cpu of a host': { 'usage_user usage_system usage_iowait usage_softirq usage_steal': [windows('1m', 'mean', true)] },
  'cpu of all hosts': { usage_idle: [windows('5m', 'mean'), value('100.0 - r._value')] },
  'memory of eight hosts': { 'total used cached free': [windows('2m', 'mean', true), PREVIOUS] },
  'disk usage now': { used_percent: ['last()'] },
  'disk rates': { 'read_bytes write_bytes': [windows('1m', 'mean'), RATE] },
  'rate of raw values': { bytes_recv: [RATE, value('r._value * 8.0')] },
  'sum of rates': { bytes_sent: [windows('5m', 'max'), RATE, group('_time'), 'sum()', 'group()'] },
  'last string by minute': { uptime_format: [windows('1m', 'last', true)] },
  'load by local hour': { load1: [windows('1h', 'max', true)], load15: [windows('1h', 'mean', true)] },
  'busiest hosts': { usage_user: [group('host'), 'mean()', 'group()', 'top(n: 5)'] },
  'last value of a sensor': { value: ['last()'] },
  [LAST_DAY_PANEL]: { value: [] },
  'a week of all temperatures': { value: [windows('1h', 'mean', true), PREVIOUS] },
  "a month's mean": { value: [windows('1h', 'mean', true)] },
  "a month's integral": {
    value: [windows('1d', '(column, tables=<-) => tables |> integral(unit: 1h)'), value('r._value / 1000.0')],
  },
  [YEAR_PANEL]: { value: [windows('1d', 'last'), 'difference(nonNegative: true)'] },
  'a week of total power': { value: [windows('1h', 'mean'), group('_time'), 'sum()', 'group()'] },
  'a week of strings from ten measurements': { state: [] },
  'last of all measurements': { value: ['last()'] },
  'count of all measurements': { value: [group('_measurement'), 'count()'] },
}

export function fluxOfPanel(name: string, influxql: string): string {
  const [, source] = /FROM ("[^"]+"|\/\S+\/)/.exec(influxql)!
  const predicates = [
    `r["_measurement"] ${source!.startsWith('/') ? '=~' : '=='} ${source}`,
    ...Array.from(influxql.matchAll(/("\w+") (?:=~ (\/\S+\/)|= '(\S+)')/g), ([, tag, regex, text]) =>
      regex ? `r[${tag}] =~ ${regex}` : `r[${tag}] == "${text}"`,
    ),
  ]
  const [, tag] = /WITH KEY = ("\w+")/.exec(influxql) ?? []
  if (tag !== undefined) {
    const call = `schema.tagValues(bucket: "${DATABASE}", tag: ${tag}, predicate: (r) => ${predicates.join(' and ')}, start: ${timeOf(0)})`
    return `import "influxdata/influxdb/schema"\n${call}`
  }
  const [, startMs = 0, endMs] = /time >= (\d+)ms and time <= (\d+)?/.exec(influxql) ?? []
  const [, zone] = /tz\('(.+)'\)/.exec(influxql) ?? []
  const results = Object.entries(RESULTS[name]!).map(([fields, steps], index) => {
    const ofFields = fields.split(' ').map((field) => `r["_field"] == "${field}"`)
    return [
      `from(bucket: "${DATABASE}")`,
      `range(start: ${timeOf(Number(startMs))}, stop: ${timeOf(endMs ? Number(endMs) + 1 : Date.now())})`,
      ...[...predicates, ofFields.join(' or ')].map((predicate) => `filter(fn: (r) => ${predicate})`),
      ...steps,
      `yield(name: "result${index}")`,
    ].join('\n  |> ')
  })
  const location = zone ? ['import "timezone"', `option location = timezone.location(name: "${zone}")`] : []
  return [...location, ...results].join('\n')
}

function timeOf(ms: number): string {
  return new Date(ms).toISOString()
}
