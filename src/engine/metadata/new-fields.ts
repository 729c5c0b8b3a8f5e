/**
 * The content of a claim of types: a list of fields, for some measurements in a run of shard groups. A backfill brings the same fields to
 * many of both, and its claim names each of them once. A *scope* is one measurement in one shard group.
 *
 * The replicated state depends on the results of `scopesOf` and `joinScopes`, and on their order. A change needs a new protocol version.
 */

import { groupBy } from '../domain/collections/group-by.js'
import type { FieldType } from '../domain/field-type.js'
import type { TimeRange } from '../domain/time-range.js'
import type { Schema } from '../domain/type-run.js'
import type { ScopeTypes } from './field-types.js'

export type FieldList = readonly (readonly [string, FieldType])[]

/** Below `JOINED_CLAIMS_LEVEL`, it has one scope. */
export interface NewFields extends TimeRange {
  readonly database: string
  readonly retentionPolicy: string
  readonly measurement: string
  readonly fields: FieldList
  readonly moreMeasurements?: readonly string[]
  /** The duration of each shard group. Absent: the range is one group. */
  readonly groupNs?: bigint
}

/** The limit for the fields of one claim, and for its measurements, so that it fits into a change. */
const CHARACTERS_MAX = 2 ** 15

/** Each result has one scope. */
export function toNewFields(database: string, scopes: readonly ScopeTypes[]): NewFields[] {
  const lists = new Map<Schema, FieldList[]>()
  return scopes.flatMap(({ retentionPolicy, measurement, startNs, endNs, fields: schema }) => {
    const parts = lists.get(schema) ?? splitBySize(schema, ([name, type]) => name.length + type.length)
    lists.set(schema, parts)
    return parts.map((fields) => ({ database, retentionPolicy, measurement, startNs, endNs, fields }))
  })
}

export function measurementsOf({ measurement, moreMeasurements = [] }: NewFields): string[] {
  return [measurement, ...moreMeasurements]
}

export function groupsOf({ startNs, endNs, groupNs = endNs - startNs }: NewFields): TimeRange[] {
  const groups: TimeRange[] = []
  for (let atNs = startNs; atNs < endNs; atNs += groupNs) groups.push({ startNs: atNs, endNs: atNs + groupNs })
  return groups
}

export function scopesOf(joined: NewFields): NewFields[] {
  const { database, retentionPolicy, fields } = joined
  const groups = groupsOf(joined)
  const scopes: NewFields[] = []
  for (const measurement of measurementsOf(joined)) {
    for (const { startNs, endNs } of groups)
      scopes.push({ database, retentionPolicy, measurement, startNs, endNs, fields })
  }
  return scopes
}

/** The reverse of `scopesOf`. The scopes must be of one policy. */
export function joinScopes(scopes: readonly NewFields[]): NewFields[] {
  const byList = groupBy(scopes, ({ fields }) => fields).values()
  return [...groupBy(byList, ([{ fields }]) => JSON.stringify(fields)).values()].flatMap((equal) => {
    const runs = [...groupBy(equal.flat(), ({ measurement }) => measurement).values()].flatMap(joinGroups)
    return [...groupBy(runs, (run) => `${run.startNs} ${run.endNs} ${run.groupNs}`).values()].flatMap(joinMeasurements)
  })
}

function joinGroups(scopes: NewFields[]): NewFields[] {
  scopes.sort((a, b) => Number(a.startNs - b.startNs))
  const runs: NewFields[] = []
  for (let i = 0; i < scopes.length; ) {
    const first = scopes[i]
    const groupNs = first.endNs - first.startNs
    let { endNs } = first
    // Several clients may bring the same scope.
    const belongs = (next: NewFields) =>
      next.endNs - next.startNs === groupNs && (next.startNs === endNs || next.endNs === endNs)
    while (++i < scopes.length && belongs(scopes[i])) endNs = scopes[i].endNs
    runs.push(endNs === first.endNs ? first : { groupNs, ...first, endNs })
  }
  return runs
}

function joinMeasurements(runs: readonly NewFields[]): NewFields[] {
  return splitBySize(runs, ({ measurement }) => measurement.length).map(([first, ...more]) =>
    more.length === 0 ? first : { moreMeasurements: more.map(({ measurement }) => measurement), ...first },
  )
}

function splitBySize<T>(items: Iterable<T>, sizeOf: (item: T) => number): T[][] {
  const parts: T[][] = []
  let size = Number.POSITIVE_INFINITY
  for (const item of items) {
    if (size > CHARACTERS_MAX) {
      parts.push([])
      size = 0
    }
    parts[parts.length - 1].push(item)
    size += sizeOf(item)
  }
  return parts
}
