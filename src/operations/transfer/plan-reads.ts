/**
 * Plans the queries that read a measurement for an export. A query returns a field as one type, and converts other
 * numbers to it. A field has one type in each shard group. So a measurement with a field of several types takes a query
 * for each shard group. Pure.
 */

import { quoteName } from '../../client/text/quote-influxql.js'
import type { FieldType } from '../../engine/index.js'
import type { FieldTypes } from '../backfill/settle-types.js'
import { clipRanges, type TimeRange } from '../backfill/time-ranges.js'

export interface StoredTable {
  readonly types: FieldTypes
  /** null: every field has one type, or the source does not list its shard groups. */
  readonly shardGroups: readonly TimeRange[] | null
}

export interface Read {
  /** Stands between SELECT and FROM. */
  readonly selection: string
  readonly types: FieldTypes
  readonly range: TimeRange
}

export function planReads({ types, shardGroups }: StoredTable, range: TimeRange): Read[] {
  if (shardGroups === null) return readsByKind(types, range)
  const selection = [...types.keys()].map((name) => `${quoteName(name)}::field`).join(', ')
  return clipRanges(shardGroups, range).map((part) => ({ selection, types, range: part }))
}

/** The fields whose numbers `planReads` converts to one type. */
export function convertedFields({ types, shardGroups }: StoredTable): string[] {
  if (shardGroups !== null) return []
  return [...types].filter(([, all]) => kindsOf(all).length < all.length).map(([name]) => name)
}

/** Without shard groups, casts keep numbers, strings and booleans apart: each kind of a field takes a query. */
function readsByKind(types: FieldTypes, range: TimeRange): Read[] {
  const passes: [name: string, type: FieldType][][] = []
  for (const [name, all] of types) {
    for (const [i, type] of kindsOf(all).entries()) (passes[i] ??= []).push([name, type])
  }
  const castOf = (name: string, type: FieldType) => (kindsOf(types.get(name)!).length === 1 ? 'field' : type)
  return passes.map((pass) => ({
    selection: pass.map(([name, type]) => `${quoteName(name)}::${castOf(name, type)}`).join(', '),
    types: new Map(pass.map(([name, type]) => [name, [type]])),
    range,
  }))
}

/** Types are in order of precedence, so the first number type stands for all numbers. */
function kindsOf(types: readonly FieldType[]): FieldType[] {
  return types.filter((type, i) => i === 0 || type === 'string' || type === 'boolean')
}
