/** Finds out why a query has no rows, by comparing its names with the schema. It reads metadata, and no points. */

import { ClientError } from '../../client/client-error.js'
import type { QueryCall } from '../../client/http-client.js'
import { columnOf, runStatement } from '../../client/run-statement.js'
import type { QueryTarget } from '../../client/target.js'
import { quoteIdent, quoteName, quoteText, suggestName } from '../../engine/client.js'
import { type Expr, type SelectStatement, walkExpr } from '../../engine/index.js'
import { statementsOf } from './statements-of.js'

const MEASUREMENT_COUNT_MAX = 10_000

interface Schema {
  readonly measurement: string
  readonly fields: readonly string[]
  readonly tags: readonly string[]
}

/** Explains the last statement of the call. Returns null if that statement never has rows. */
export async function explainEmptyResult(target: QueryTarget, call: QueryCall): Promise<string | null> {
  const statement = statementsOf(call).at(-1)
  if (statement?.kind !== 'select') return statement?.kind.startsWith('show') ? 'no rows' : null
  const hint = await findMistake(target, call, statement).catch((error) => {
    // The query has succeeded, so a failed lookup must not change its exit code.
    if (error instanceof ClientError) return null
    throw error
  })
  return hint === null ? 'no rows' : `no rows\n  hint: ${hint}`
}

async function findMistake(target: QueryTarget, call: QueryCall, select: SelectStatement): Promise<string | null> {
  if (select.sources.length !== 1) return null
  const [source] = select.sources
  if (source.kind === 'subquery') return await findMistake(target, call, source.statement)
  if (source.regex !== null) return null
  const options = { database: source.database || call.database, signal: call.signal }
  const list = async (text: string, column: string) =>
    columnOf(await runStatement(target, text, options), column).map(String)
  const measurement = source.name
  const from = [source.retentionPolicy || call.retentionPolicy, measurement].filter(Boolean).map(quoteName).join('.')
  const fields = await list(`SHOW FIELD KEYS FROM ${from}`, 'fieldKey')
  if (fields.length === 0) {
    return checkMeasurement(measurement, await list(`SHOW MEASUREMENTS LIMIT ${MEASUREMENT_COUNT_MAX}`, 'name'))
  }
  const schema = { measurement, fields, tags: await list(`SHOW TAG KEYS FROM ${from}`, 'tagKey') }
  return checkSelection(select, schema) ?? (select.condition && checkCondition(select.condition, schema))
}

function checkMeasurement(name: string, known: readonly string[]): string | null {
  if (known.includes(name)) {
    return `${quoteIdent(name)} has no points in this retention policy; SHOW RETENTION POLICIES lists the others`
  }
  if (known.length === MEASUREMENT_COUNT_MAX) return null
  return `there is no measurement ${quoteIdent(name)}; ${didYouMean(name, known) ?? 'SHOW MEASUREMENTS lists them'}`
}

function checkSelection(select: SelectStatement, { measurement, fields, tags }: Schema): string | null {
  const nodes = select.fields.flatMap(({ expr }) => nodesOf(expr))
  if (nodes.some(({ kind }) => kind === 'wildcard' || kind === 'regex')) return null
  const names = namesOf(nodes)
  if (names.length === 0 || names.some((name) => fields.includes(name))) return null
  const from = `FROM ${quoteIdent(measurement)}`
  const unknown = names.find((name) => !tags.includes(name))
  if (unknown === undefined) {
    const tag = quoteIdent(names[0])
    return `a SELECT needs a field, and ${tag} is a tag: SHOW TAG VALUES ${from} WITH KEY = ${tag}`
  }
  return `there is no field ${quoteIdent(unknown)}; ${didYouMean(unknown, fields) ?? `SHOW FIELD KEYS ${from} lists them`}`
}

function checkCondition(condition: Expr, { fields, tags }: Schema): string | null {
  const known = [...fields, ...tags]
  const nodes = nodesOf(condition)
  for (const node of nodes) {
    if (node.kind !== 'binary' || node.op !== '=' || node.lhs.kind !== 'varref') continue
    const { lhs, rhs } = node
    const quoted = (value: string) => `strings need single quotes: ${quoteIdent(lhs.name)} = ${quoteText(value)}`
    if (rhs.kind === 'varref' && known.includes(lhs.name) && !known.includes(rhs.name)) return quoted(rhs.name)
    const isLiteral = rhs.kind === 'integer' || rhs.kind === 'number' || rhs.kind === 'boolean'
    if (isLiteral && tags.includes(lhs.name) && !fields.includes(lhs.name)) {
      return `a tag is a string, and ${quoted(String(rhs.value))}`
    }
  }
  const unknown = namesOf(nodes).find((name) => !known.includes(name))
  if (unknown === undefined) return null
  return `there is no tag or field ${quoteIdent(unknown)}; ${didYouMean(unknown, known) ?? 'a string needs single quotes'}`
}

function nodesOf(expr: Expr): Expr[] {
  const nodes: Expr[] = []
  walkExpr(expr, (node) => void nodes.push(node))
  return nodes
}

function namesOf(nodes: readonly Expr[]): string[] {
  const names = nodes.flatMap((node) => (node.kind === 'varref' || node.kind === 'distinct' ? [node.name] : []))
  return names.filter((name) => name.toLowerCase() !== 'time')
}

function didYouMean(typed: string, known: readonly string[]): string | null {
  const near = known.find((name) => name.toLowerCase() === typed.toLowerCase()) ?? suggestName(typed, known)
  return near === null ? null : `did you mean ${quoteIdent(near)}?`
}
