/** Builds the statements of a backfill, with quoted names. Pure. */

import { quoteName } from '../../client/text/quote-influxql.js'
import type { TimeRange } from './time-ranges.js'

const TIME_NS_MIN = -9_223_372_036_854_775_806n
const TIME_NS_MAX = 9_223_372_036_854_775_806n

export interface SelectParts {
  readonly retentionPolicy: string
  readonly measurement: string
  /** Names of fields; a tag with the same name is not selected. */
  readonly fields: readonly string[]
  readonly range: TimeRange
  /** Selects series by their tags, as InfluxQL; absent or '' = all. */
  readonly tagCondition?: string
}

/** Every row of a slice, series by series. */
export function selectRowsText({ fields, ...place }: SelectParts): string {
  return selectSeriesText(fields.map((name) => `${quoteName(name)}::field`).join(', '), place)
}

/** `selection`: what stands between SELECT and FROM. */
export function selectSeriesText(selection: string, place: Omit<SelectParts, 'fields'>): string {
  return `SELECT ${selection} ${fromText(place)} GROUP BY *`
}

/** Counts the values of each field, as columns `c0`, `c1`, …. */
export function selectCountsText({ fields, ...place }: SelectParts): string {
  const counts = fields.map((name, i) => `count(${quoteName(name)}::field) AS "c${i}"`)
  return `SELECT ${counts.join(', ')} ${fromText(place)}`
}

export function fromText({
  retentionPolicy,
  measurement,
  range,
  tagCondition = '',
}: Omit<SelectParts, 'fields'>): string {
  const startNs = range.startNs < TIME_NS_MIN ? TIME_NS_MIN : range.startNs
  const lastNs = range.endNs - 1n > TIME_NS_MAX ? TIME_NS_MAX : range.endNs - 1n
  const tags = tagCondition === '' ? '' : ` AND ${tagCondition}`
  return `FROM ${quoteName(retentionPolicy)}.${quoteName(measurement)} WHERE time >= ${startNs} AND time <= ${lastNs}${tags}`
}
