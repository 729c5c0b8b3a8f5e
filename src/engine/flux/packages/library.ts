/** Every name that a script can use. A package or function that is not here is refused. */

import { composed } from '../declare/functions.js'
import {
  callback,
  duration,
  moment,
  or,
  type Parameter,
  refined,
  strings,
  tables,
  unit,
} from '../declare/parameters.js'
import { Scope } from '../evaluate/scope.js'
import { type Package, type Properties, scalar, type Value } from '../evaluate/value.js'
import { didYouMean, fail } from '../script-error.js'
import { WINDOW_AGGREGATES } from '../transformations/aggregate-window.js'
import { AGGREGATES } from '../transformations/aggregates.js'
import { ROW_CHOICES } from '../transformations/choose-rows.js'
import { COLUMN_FUNCTIONS, fillTables, setColumns } from '../transformations/columns.js'
import { DIFFERENCES } from '../transformations/differences.js'
import { filter } from '../transformations/filter.js'
import { FINDERS } from '../transformations/find.js'
import { databases, onlyKeys } from '../transformations/from.js'
import { extendGroup, GROUPS } from '../transformations/groups.js'
import { join } from '../transformations/hash-join.js'
import { HISTOGRAMS } from '../transformations/histograms.js'
import { holtWinters } from '../transformations/holt-winters.js'
import { INDICATORS } from '../transformations/indicators.js'
import { INTEGRALS, interpolateLinear } from '../transformations/integrals.js'
import { LISTINGS } from '../transformations/listings.js'
import { MAPS } from '../transformations/map.js'
import { JOIN, joinOnTime } from '../transformations/merge-join.js'
import { pivot, unpivot } from '../transformations/pivot.js'
import { eventDuration, STATES } from '../transformations/states.js'
import { STATISTICS } from '../transformations/statistics.js'
import { alignTime, TIMES } from '../transformations/times.js'
import { wideTo } from '../transformations/to.js'
import { window } from '../transformations/window.js'
import { BITWISE } from './bitwise.js'
import { ARRAY, ARRAY_CASTS, CSV, DICT } from './collections.js'
import { BOUNDARIES, DATE, TIMEZONE } from './date.js'
import { GENERATE } from './generate.js'
import { INFLUXDB, LAST_SUCCESS_OPTION, SCHEMA, TASKS } from './influxdb.js'
import { MATH } from './math.js'
import { MONITOR, WRITE_OPTION } from './monitor.js'
import { REGEXP } from './regexp.js'
import { SAMPLEDATA } from './sampledata.js'
import { STRINGS } from './strings.js'
import { DEBUG, JSON_PACKAGE, objectKeys, RUNTIME, SYSTEM, TYPES, VALUE_FUNCTIONS } from './value-functions.js'

type Members = Readonly<Record<string, Value>>

/** The names that need no import, by the sections of the manual. */
export const SECTIONS: Readonly<Record<string, Members>> = {
  'Read and write': INFLUXDB,
  'Rows and times': { filter, ...TIMES, ...ROW_CHOICES },
  Columns: { ...MAPS, ...COLUMN_FUNCTIONS, ...LISTINGS },
  'Groups, windows and joins': { ...GROUPS, window, ...WINDOW_AGGREGATES, pivot, join },
  'Aggregates and selectors': { ...AGGREGATES, ...STATISTICS, ...INTEGRALS, ...HISTOGRAMS },
  'Changes over time': { ...DIFFERENCES, ...STATES, ...INDICATORS, holtWinters },
  Values: { ...VALUE_FUNCTIONS, ...FINDERS },
}

export const PRELUDE: Properties = new Map(Object.values(SECTIONS).flatMap((members) => Object.entries(members)))

const rate = composed(
  'The mean rate of counters in each window, summed over each group.',
  { tables, every: duration, groupColumns: or(strings, '[]'), unit },
  `tables
    |> derivative(unit: unit, nonNegative: true)
    |> aggregateWindow(every: every, fn: (column, tables=<-) =>
      tables |> mean() |> group(columns: array.concat(arr: groupColumns, v: ["_start", "_stop"])) |> sum())`,
)

const MEMBERS: Readonly<Record<string, Members>> = {
  array: ARRAY,
  bitwise: BITWISE,
  csv: CSV,
  date: DATE,
  dict: DICT,
  generate: GENERATE,
  interpolate: { linear: interpolateLinear },
  join: JOIN,
  json: JSON_PACKAGE,
  math: MATH,
  regexp: REGEXP,
  runtime: RUNTIME,
  sampledata: SAMPLEDATA,
  strings: STRINGS,
  system: SYSTEM,
  timezone: TIMEZONE,
  types: TYPES,
  'influxdata/influxdb': INFLUXDB,
  'influxdata/influxdb/monitor': MONITOR,
  'influxdata/influxdb/schema': SCHEMA,
  'influxdata/influxdb/tasks': TASKS,
  'influxdata/influxdb/v1': { ...SCHEMA, databases },
  experimental: {
    addDuration: DATE.add,
    subDuration: DATE.sub,
    alignTime,
    group: extendGroup,
    join: joinOnTime,
    objectKeys,
    set: setColumns,
    to: wideTo,
    unpivot,
  },
  'experimental/aggregate': { rate },
  'experimental/array': { ...ARRAY, ...ARRAY_CASTS },
  'experimental/date/boundaries': BOUNDARIES,
  'experimental/table': { fill: fillTables },
  'contrib/tomhollingworth/events': { duration: eventDuration },
  'internal/debug': DEBUG,
  universe: Object.fromEntries([...PRELUDE].filter(([name]) => !Object.hasOwn(INFLUXDB, name))),
}

export const PACKAGES: ReadonlyMap<string, Package> = new Map(
  Object.entries(MEMBERS).map(([path, members]) => [path, { path, members: new Map(Object.entries(members)) }]),
)

/** The members of packages that `option` can set, each with the check of its value. */
export const PACKAGE_OPTIONS: ReadonlyMap<string, Parameter<Value>> = new Map([
  [LAST_SUCCESS_OPTION, refined(moment, (timeNs) => scalar('time', timeNs))],
  [WRITE_OPTION, refined(callback('<-'), (raw): Value => ({ type: 'function', raw }))],
])

const OUTWARD =
  /(^|\/)(http|requests|sql|socket|kafka|mqtt|secrets|sample|slack|pagerduty|pushbullet|discord|telegram|teams)$/

export function requirePackage(path: string): Package {
  const found = PACKAGES.get(path)
  if (found !== undefined) return found
  const longer = [...PACKAGES.keys()].find((each) => each.endsWith(`/${path}`))
  const reason = OUTWARD.test(path)
    ? ': a script cannot reach the network, files or secrets'
    : didYouMean(longer ?? path, PACKAGES.keys())
  return fail(`the package "${path}" is not supported${reason}`)
}

/** What the library's own expressions import. The check of names keeps scripts from using these. */
const IMPORTS = {
  array: 'array',
  date: 'date',
  experimental: 'experimental',
  joins: 'join',
  math: 'math',
  monitor: 'influxdata/influxdb/monitor',
  sampledata: 'sampledata',
  table: 'experimental/table',
}

export const LIBRARY_SCOPE = new Scope<Value>(null).define('onlyKeys', onlyKeys)
for (const [name, value] of PRELUDE) LIBRARY_SCOPE.define(name, value)
for (const [name, path] of Object.entries(IMPORTS))
  LIBRARY_SCOPE.define(name, { type: 'package', raw: requirePackage(path) })
