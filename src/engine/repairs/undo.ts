/** A SELECT … INTO that writes the copy of a repair back. */

import { ALL_TIME, intersection } from '../domain/time-range.js'
import type { Expr, SelectStatement } from '../influxql/ast.js'
import { hasCall } from '../influxql/walk-expr.js'
import { hasCopies } from '../metadata/repair-changes.js'
import type { Catalog, QueryRequest } from '../query/catalog.js'
import { resolveSources } from '../query/plan/resolve-sources.js'

/**
 * Returns the statement once for each measurement and shard group, so that each field keeps the type that it had there. Null for a
 * statement that is no plain copy from one repair.
 */
export function undoSelects(
  statement: SelectStatement,
  catalog: Catalog,
  request: QueryRequest,
): SelectStatement[] | null {
  const { sources, fields, condition, limit, offset, seriesLimit, seriesOffset } = statement
  const [source] = sources
  if (sources.length > 1 || source.kind !== 'measurement') return null
  const database = source.database || request.database
  if (!hasCopies(catalog.meta, database)) return null
  if (limit + offset + seriesLimit + seriesOffset > 0 || fields.some(({ expr }) => hasCall(expr))) return null
  const policy = source.retentionPolicy || request.retentionPolicy || catalog.database(database)!.defaultRetentionPolicy
  const groups = catalog.shardGroups(database, policy)
  if (groups.length === 0) return null
  const tables = resolveSources([source], catalog, request).flat()
  const { shape: _, ...plain } = statement
  return groups.flatMap((group) => {
    const { startNs, endNs } = intersection(group, ALL_TIME)
    const bounds = and(timeTest('>=', startNs), timeTest('<=', endNs - 1n))
    const inGroup = {
      ...plain,
      condition: condition === null ? bounds : and({ kind: 'paren', expr: condition }, bounds),
    }
    return tables
      .filter((table) => catalog.fieldTypes(table, group).size > 0)
      .map(({ measurement }) => ({ ...inGroup, sources: [{ ...source, name: measurement, regex: null }] }))
  })
}

function timeTest(op: '>=' | '<=', value: bigint): Expr {
  return { kind: 'binary', op, lhs: { kind: 'varref', name: 'time', type: null }, rhs: { kind: 'integer', value } }
}

function and(lhs: Expr, rhs: Expr): Expr {
  return { kind: 'binary', op: 'AND', lhs, rhs }
}
