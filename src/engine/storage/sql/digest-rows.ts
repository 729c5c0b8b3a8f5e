/**
 * Makes a short digest of points, so that nodes can compare what they have without sending it. It is about what queries see: how the
 * points are spread over files, in which order they came, and who wrote them makes no difference.
 *
 *   number of points, '-', sum over all points of the XOR over their fields of hash(series, time, field, value)
 */

import type { TimeRange } from '../../domain/time-range.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { quoteString } from '../../duckdb/quote-sql.js'
import { coveredShare, rowCountOf, type SourceSet, spanOf } from '../source-set.js'
import type { RelationField } from './compile-field.js'
import { compileRelation, MEASUREMENT_AS_TAG } from './compile-relation.js'

/** Other programs may hash in another way. Change it together with the SQL below, and with DuckDB's `hash`. */
export const DIGEST_VERSION = '1'

/** DuckDB keeps the points that may be repeated in memory. */
const ROWS_AT_A_TIME_MAX = 4_000_000
const SERIES_IDS = 2n ** 64n

export interface DigestQuery {
  /** With more than one, the sources are whole shared files. */
  readonly measurements: readonly string[]
  readonly fields: readonly RelationField[]
  readonly range: TimeRange
  /** It is called after each statement. */
  readonly pause: () => Promise<void>
}

/** Returns the digest of each measurement; '' = no points. */
export async function digestRows(
  duckdb: Duckdb,
  set: SourceSet,
  { measurements, fields, range, pause }: DigestQuery,
): Promise<string[]> {
  const rowCount = set.sources.reduce(
    (sum, source) => sum + rowCountOf(source) * coveredShare(spanOf(source), range),
    0,
  )
  const partCount = Math.ceil(rowCount / ROWS_AT_A_TIME_MAX)
  const isGrouped = measurements.length > 1
  const totals = new Map(measurements.map((name) => [name, { pointCount: 0n, sum: 0n }]))
  for (let part = 0; part < partCount && fields.length > 0; part++) {
    // Ids of series are hashes, so each part has about as many.
    const bound = (index: number): bigint => (SERIES_IDS * BigInt(index)) / BigInt(partCount)
    const isMeant = partCount === 1 ? '' : `_series BETWEEN ${bound(part)} AND ${bound(part + 1) - 1n}`
    const relation = compileRelation(set, fields, range, isMeant, isGrouped ? MEASUREMENT_AS_TAG : undefined)
    const sql = digestSql(relation, fields, isGrouped)
    for await (const chunk of duckdb.stream(sql, [], ['string', 'unsigned', 'unsigned'], null)) {
      const [names, counts, sums] = chunk.columns.map(({ values }) => values)
      for (let row = 0; row < chunk.rowCount; row++) {
        const total = totals.get(isGrouped ? (names[row] as string) : measurements[0])
        if (total === undefined) continue
        total.pointCount += counts[row] as bigint
        total.sum = (total.sum + (sums[row] as bigint)) % SERIES_IDS
      }
    }
    await pause()
  }
  return Array.from(totals.values(), ({ pointCount, sum }) =>
    pointCount === 0n ? '' : `${pointCount}-${sum.toString(16)}`,
  )
}

function digestSql(relation: string, fields: readonly RelationField[], isGrouped: boolean): string {
  const hashes = fields.map(
    ({ name }, i) =>
      `CASE WHEN f${i} IS NULL THEN 0::UBIGINT ELSE hash(_series, "time", ${quoteString(name)}, f${i}) END`,
  )
  const point = xorOf(hashes)
  const isThere = fields.map((_, i) => `f${i} IS NOT NULL`).join(' OR ')
  return (
    `SELECT ${isGrouped ? 't0' : "''"}, count(*)::UBIGINT, (coalesce(sum(${point}), 0) % ${SERIES_IDS})::UBIGINT ` +
    `FROM (${relation}) WHERE ${isThere}${isGrouped ? ' GROUP BY t0' : ''}`
  )
}

/** A balanced tree, because DuckDB limits the depth of an expression to 1000. */
function xorOf(terms: readonly string[]): string {
  const half = terms.length >> 1
  return half === 0 ? terms[0] : `xor(${xorOf(terms.slice(0, half))}, ${xorOf(terms.slice(half))})`
}
