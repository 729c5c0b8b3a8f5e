/** Makes up the questions that a dashboard would ask about the largest measurement. */

import { quoteName, quoteText } from '../../client/text/quote-influxql.js'
import { ALL_TIME, type Engine, type TableName } from '../../engine/index.js'

/** With less data, no question takes long. */
const ROWS_MIN = 100_000
const FIELDS_MAX = 5
/** Each kind of question comes early, because Node compiles only what it has seen. Later, most are short: these run most of the same code. */
const MIXED_TURNS = 40
const MIXED_AGAIN_TURNS = 11
const HOSTS_TOGETHER = 8
/** These are enough to see which tag tells them apart. */
const SERIES_MAX = 1000
/** Few enough to decode only a part of a large file. */
const OVERVIEW_SERIES = 8
const SHIFT_MS = 47_000
const MINUTE_MS = 60_000

export interface Subject {
  readonly database: string
  readonly from: string
  readonly fields: readonly string[]
  /** Conditions that choose a host, or whatever else the data is about: values of the tag with the most of them. */
  readonly hosts: readonly string[]
  readonly tag: string | null
}

/** Returns null when there is too little to ask about. */
export function findSubject(engine: Pick<Engine, 'catalog'>): Subject | null {
  const table = largestTable(engine)
  const subject = table === null ? null : subjectOf(engine, table)
  return subject === null || subject.fields.length === 0 ? null : subject
}

function largestTable({ catalog }: Pick<Engine, 'catalog'>): TableName | null {
  let largest: TableName | null = null
  let rowCountMax = ROWS_MIN
  for (const [database, { retentionPolicies }] of catalog.meta.databases) {
    for (const { name: retentionPolicy } of retentionPolicies) {
      for (const measurement of catalog.measurementsOf(database, retentionPolicy)) {
        const table = { database, retentionPolicy, measurement }
        const { fileRowCount } = catalog.tableFacts(table, ALL_TIME)
        if (fileRowCount < rowCountMax) continue
        rowCountMax = fileRowCount
        largest = table
      }
    }
  }
  return largest
}

function subjectOf({ catalog }: Pick<Engine, 'catalog'>, table: TableName): Subject {
  const { database, retentionPolicy, measurement } = table
  const series = catalog.seriesIndex(database).ordinalsOf(measurement).slice(0, SERIES_MAX)
  const values = new Map<string, Set<string>>()
  for (const ordinal of series) {
    for (const [key, value] of catalog.seriesTable(database).tagsOf(ordinal)) {
      values.set(key, (values.get(key) ?? new Set()).add(value))
    }
  }
  const [tag, hosts] = [...values].sort(([, a], [, b]) => b.size - a.size)[0] ?? [null, new Set()]
  return {
    database,
    from: [retentionPolicy, measurement].map(quoteName).join('.'),
    fields: [...catalog.fieldTypes(table, ALL_TIME)]
      .filter(([, types]) => types.has('float') || types.has('integer'))
      .map(([name]) => quoteName(name)),
    tag,
    hosts: tag === null ? ['true'] : [...hosts].map((value) => `${quoteName(tag)} = ${quoteText(value)}`),
  }
}

/** What dashboards ask about the last hours: mostly the course of a host's values. */
export function questionOf({ from, fields, hosts, tag }: Subject, turn: number, lastMs: number): string {
  const host = hosts[turn % Math.min(hosts.length, HOSTS_TOGETHER)]
  const some = `(${hosts.slice(0, HOSTS_TOGETHER).join(' OR ')})`
  // Clients write times in both ways.
  const timeOf = (ms: number) => (turn % 3 === 0 ? `${ms}ms` : `'${new Date(ms).toISOString()}'`)
  // Some questions begin in the middle of a bucket, and some end with an empty one.
  const endMs = lastMs + ((turn % 7) - 4) * SHIFT_MS
  const within = (minutes: number) => `time >= ${timeOf(endMs - minutes * MINUTE_MS)} AND time < ${timeOf(endMs)}`
  const byHost = `GROUP BY ${tag === null ? '*' : quoteName(tag)}`
  if (turn >= MIXED_TURNS && turn % MIXED_AGAIN_TURNS !== 0) {
    return `SELECT mean(${fields[0]}) FROM ${from} WHERE (${host}) AND ${within(10)} GROUP BY time(1m)`
  }
  if (turn === 8) return `SELECT * FROM ${from} ${byHost} ORDER BY time DESC LIMIT 1 SLIMIT ${OVERVIEW_SERIES}`
  if (turn === 9) {
    return `SELECT mean(${fields[0]}) FROM ${from} WHERE ${within(60)} ${byHost}, time(10m) SLIMIT ${OVERVIEW_SERIES}`
  }
  switch (turn % 8) {
    case 3:
      return `SELECT max(${fields[0]}) FROM ${from} WHERE ${some} AND ${within(60)} GROUP BY time(1m)`
    case 5:
      return `SELECT * FROM ${from} WHERE ${fields[0]} > 0 AND ${host} AND ${within(10)}`
    case 7:
      return `SELECT * FROM ${from} WHERE ${some} ${byHost} ORDER BY time DESC LIMIT 1`
    default: {
      const calls = fields
        .slice(0, 1 + (turn % FIELDS_MAX))
        .map((name) => `${turn % 4 === 2 ? 'mean' : 'max'}(${name})`)
      return `SELECT ${calls.join(', ')} FROM ${from} WHERE (${host}) AND ${within(turn % 8 === 1 ? 360 : 60)} GROUP BY time(1m)`
    }
  }
}
