/**
 * Some functions and clauses make DuckDB convert a value to the type of another one. Such a cast rounds, and narrow-casts.ts cannot keep it
 * from wrapping around, because it is not in the text. So these statements are planned first, and refused if the plan has such a cast.
 * The same check finds a median of decimals, which DuckDB cuts to their scale.
 */

import { foldCase } from './column-names.js'
import { mayCallQuantile } from './interpolation.js'
import { JSON_TRANSFORM, mayBeNarrowStructure } from './json-structures.js'
import { findLoss, type PlanNode, typesIn } from './lossy-casts.js'
import { type Expression, nodesOf } from './parse-sql.js'
import type { PlannedStatement } from './plan-statement.js'
import type { StatementFacts } from './read-statement.js'
import { SqlError } from './sql.js'

const FORCING =
  /^(cast_to_type|replace_type|remap_struct|union_value|histogram(_exact)?|(array_|list_)?(reduce|resize))$/

/** Whether the statement needs `refuseForcedCasts`, which plans it a second time. */
export function mayForceCast({ queries, expressions }: StatementFacts): boolean {
  return queries.some(({ type }) => type === 'RECURSIVE_CTE_NODE') || expressions.some(isForcing)
}

function isForcing(node: Expression): boolean {
  const name = foldCase(node.function_name ?? '')
  if (JSON_TRANSFORM.test(name)) return mayBeNarrowStructure(node)
  const hasUnion = node.cast_type !== undefined && typesIn(node.cast_type).some(({ id }) => id === 'UNION')
  return hasUnion || node.default_expr !== undefined || FORCING.test(name) || mayCallQuantile(node)
}

/** Throws `SqlError`. A statement that cannot be planned passes, and reports its error when it runs. */
export function refuseForcedCasts({ plan, syntax }: PlannedStatement): void {
  if (/^(not implemented|serialization)$/.test(plan.error_type ?? ''))
    throw new SqlError('unsupported', '0A000', `the types of this statement cannot be checked: ${plan.error_message}`)
  const casts = nodesOf<Expression>(syntax).filter((node) => node.class === 'CAST')
  const written = new Map(casts.map((cast) => [cast.query_location, cast.cast_type!]))
  for (const node of nodesOf<PlanNode>(plan)) {
    const loss = findLoss(node, written)
    if (loss !== undefined) throw new SqlError('invalid', '42804', loss)
  }
}
