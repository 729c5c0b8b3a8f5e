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
import { compileRelation } from './compile-relation.js'

/** Other programs may hash in another way. Change it together with the SQL below, and with DuckDB's `hash`. */
export const DIGEST_VERSION = '1'

/** DuckDB keeps the points that may be repeated in memory. */
const ROWS_AT_A_TIME_MAX = 4_000_000
const SERIES_IDS = 2n ** 64n

/** Calls `pause` from time to time. */
export async function digestRows(
  duckdb: Duckdb,
  set: SourceSet,
  fields: readonly RelationField[],
  range: TimeRange,
  pause: () => Promise<void>,
): Promise<string> {
  const rowCount = set.sources.reduce(
    (sum, source) => sum + rowCountOf(source) * coveredShare(spanOf(source), range),
    0,
  )
  const partCount = Math.ceil(rowCount / ROWS_AT_A_TIME_MAX)
  let pointCount = 0n
  let sum = 0n
  for (let part = 0; part < partCount && fields.length > 0; part++) {
    // Ids of series are hashes, so each part has about as many.
    const bound = (index: number): bigint => (SERIES_IDS * BigInt(index)) / BigInt(partCount)
    const isMeant = partCount === 1 ? '' : `_series BETWEEN ${bound(part)} AND ${bound(part + 1) - 1n}`
    const sql = digestSql(compileRelation(set, fields, range, isMeant), fields)
    for await (const { columns } of duckdb.stream(sql, [], ['unsigned', 'unsigned'], null)) {
      const [count, hash] = columns.map(({ values }) => values[0] as bigint)
      pointCount += count
      sum = (sum + hash) % SERIES_IDS
    }
    await pause()
  }
  return pointCount === 0n ? '' : `${pointCount}-${sum.toString(16)}`
}

function digestSql(relation: string, fields: readonly RelationField[]): string {
  const hashes = fields.map(
    ({ name }, i) =>
      `CASE WHEN f${i} IS NULL THEN 0::UBIGINT ELSE hash(_series, "time", ${quoteString(name)}, f${i}) END`,
  )
  const point = xorOf(hashes)
  const isThere = fields.map((_, i) => `f${i} IS NOT NULL`).join(' OR ')
  return (
    `SELECT count(*)::UBIGINT, (coalesce(sum(point), 0) % ${SERIES_IDS})::UBIGINT ` +
    `FROM (SELECT ${point} AS point FROM (${relation}) WHERE ${isThere})`
  )
}

/** A balanced tree, because DuckDB limits the depth of an expression to 1000. */
function xorOf(terms: readonly string[]): string {
  const half = terms.length >> 1
  return half === 0 ? terms[0] : `xor(${xorOf(terms.slice(0, half))}, ${xorOf(terms.slice(half))})`
}
