/**
 * Leaves out values that others of the same point have replaced. In a cluster, a flush or merge must not join the rest in one
 * row: a record that comes later may be older than some values of the point and newer than others. So each value stays in the
 * row with the stamp of its record, and a file may have several rows of one point.
 */

import { isStampField } from '../../domain/stamp-field.js'

/** `rows`: SQL with the columns `_series`, `time`, `f0`, `f1`, … and `rank`. Returns SQL without `rank`. */
export function compileNewestValues(rows: string, fields: readonly { readonly name: string }[]): string {
  const columns = fields.map((field, i) => {
    if (isStampField(field)) return `, f${i}`
    const highest = `max(rank) FILTER (WHERE f${i} IS NOT NULL) OVER point`
    return `, CASE WHEN rank = ${highest} THEN f${i} END AS f${i}`
  })
  const isLeft = fields.flatMap((field, i) => (isStampField(field) ? [] : `f${i} IS NOT NULL`)).join(' OR ')
  const newest = `SELECT _series, "time"${columns.join('')} FROM (${rows}) WINDOW point AS (PARTITION BY _series, "time")`
  return `SELECT * FROM (${newest}) WHERE ${isLeft}`
}
