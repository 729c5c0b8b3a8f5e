/** What follows from the definition of a repair alone: its tables, its range of time, and what its names mean. */

import { compileRegex } from '../domain/compile-regex.js'
import type { FieldType } from '../domain/field-type.js'
import { ALL_TIME, intersection, type TimeRange } from '../domain/time-range.js'
import type { ColumnName, ConflictRule, Expr, RepairAction, RepairStatement } from '../influxql/ast.js'
import { operandsOf } from '../influxql/logic-chain.js'
import { parseStatement } from '../influxql/parse-query.js'
import { printExpr } from '../influxql/print-expr.js'
import { splitTime } from '../influxql/split-time.js'
import { type VarRef, varRefsOf } from '../influxql/walk-expr.js'
import type { RepairDefinition } from '../metadata/repair.js'

/** The fields of one measurement in one shard group. */
export type GroupTypes = ReadonlyMap<string, FieldType>

export class RepairPlan {
  readonly statement: RepairStatement
  readonly action: RepairAction
  readonly onConflict: ConflictRule | null
  readonly database: string
  readonly sourcePolicy: string
  readonly targetPolicy: string
  readonly range: TimeRange
  /** Without time. */
  readonly condition: Expr | null
  /** What the condition demands of tags alone. Null: any series can match. */
  readonly tagCondition: string | null
  /** The names that were fields when the repair began. */
  readonly fields: GroupTypes
  readonly #tags: ReadonlySet<string>
  readonly #mentioned: ReadonlySet<string>

  constructor({ text, nowNs, names }: RepairDefinition) {
    this.statement = parseStatement(text) as RepairStatement
    const { source, action, onConflict } = this.statement
    this.action = action
    this.onConflict = onConflict
    this.database = source.database
    this.sourcePolicy = source.retentionPolicy
    this.targetPolicy = action.kind === 'move' ? action.target.retentionPolicy : source.retentionPolicy
    this.fields = new Map(names.flatMap(([name, type]) => (type === 'tag' ? [] : [[name, type]])))
    this.#tags = new Set(names.flatMap(([name, type]) => (type === 'tag' ? [name] : [])))
    this.#mentioned = new Set(namesOf(this.statement).map(({ name }) => name))
    const { condition, range } = splitRange(this.statement.condition, nowNs)
    this.range = range
    this.condition = condition
    const ofTags = condition && this.#tagPartOf(condition)
    this.tagCondition = ofTags && printExpr(ofTags)
  }

  isSource(measurement: string): boolean {
    const { name, regex } = this.statement.source
    return regex === null ? measurement === name : compileRegex(regex).test(measurement)
  }

  targetOf(measurement: string): string {
    return (this.action.kind === 'move' && this.action.target.name) || measurement
  }

  /** A name that was unknown counts as a field here, because SET creates it. */
  isTag({ name, type }: VarRef): boolean {
    return type === null ? this.#tags.has(name) : type === 'tag'
  }

  mentions(name: string): boolean {
    return this.#mentioned.has(name)
  }

  get isForAllTime(): boolean {
    return this.range.startNs === ALL_TIME.startNs && this.range.endNs === ALL_TIME.endNs
  }

  /** Whether new values overwrite the old ones, so that nothing needs to be deleted. */
  get isInPlace(): boolean {
    return this.action.kind === 'set' && !this.action.assignments.some(({ target }) => this.isTag(target))
  }

  /** Whether the action can change no point of a measurement with these fields. */
  isIdle(types: GroupTypes): boolean {
    const { action } = this
    const isAbsent = (name: ColumnName): boolean => !this.isTag(name) && !types.has(name.name)
    if (action.kind === 'drop') return action.names.every(isAbsent)
    if (action.kind === 'rename') return isAbsent(action.from)
    if (action.kind === 'cast') return (types.get(action.name.name) ?? action.type) === action.type
    return types.size === 0
  }

  /** Whether a field vanishes from the shard group, or changes its type. Then one slice rewrites the whole group. */
  isWhole(group: TimeRange, types: GroupTypes): boolean {
    const { action, range } = this
    if (this.condition !== null || range.startNs > group.startNs || range.endNs < group.endNs) return false
    return action.kind !== 'set' && targetsOf(action).some((name) => !this.isTag(name) && types.has(name.name))
  }

  #tagPartOf(expr: Expr): Expr | null {
    if (expr.kind === 'paren') return this.#tagPartOf(expr.expr)
    if (expr.kind !== 'binary' || (expr.op !== 'AND' && expr.op !== 'OR')) {
      const isField = varRefsOf(expr).some(({ name, type }) => (type === null ? this.fields.has(name) : type !== 'tag'))
      return isField ? null : expr
    }
    const { op } = expr
    const parts = operandsOf(expr, op).map((operand) => this.#tagPartOf(operand))
    const known = parts.filter((part) => part !== null)
    if (known.length === 0 || (op === 'OR' && known.length < parts.length)) return null
    return known.reduce((lhs, rhs) => ({ kind: 'binary', op, lhs, rhs }))
  }
}

/** The fields and tags that the action changes. */
export function targetsOf(action: RepairAction): readonly ColumnName[] {
  if (action.kind === 'drop') return action.names
  if (action.kind === 'set') return action.assignments.map(({ target }) => target)
  if (action.kind === 'rename') return [action.from]
  return action.kind === 'cast' ? [action.name] : []
}

export function namesOf({ action, condition }: Pick<RepairStatement, 'action' | 'condition'>): VarRef[] {
  const exprs =
    action.kind === 'set' ? action.assignments.map(({ value }) => value) : action.kind === 'rename' ? [action.to] : []
  return [...targetsOf(action), ...[...exprs, ...(condition ? [condition] : [])].flatMap(varRefsOf)]
}

/** Throws `invalid` as a SELECT does. */
export function splitRange(where: Expr | null, nowNs: bigint): { condition: Expr | null; range: TimeRange } {
  const { condition, bounds } = splitTime(where, { nowNs, localToUtc: null })
  const range = { startNs: bounds.startNs ?? ALL_TIME.startNs, endNs: bounds.endNs ?? ALL_TIME.endNs }
  return { condition, range: intersection(range, ALL_TIME) }
}
