/**
 * How the nodes of a cluster agree on the type of a new field. Before a node stores the first value of a field in a shard group, it
 * claims the type in the Raft log, where the first claim wins. Then it catches up with the confirmed rows. If they have the field, their
 * type holds; otherwise that of the claim. The cluster releases a claim when a majority has rows with the field, so the list stays short.
 */

import { groupBy } from '../domain/collections/group-by.js'
import type { FieldType } from '../domain/field-type.js'
import type { TimeRange } from '../domain/time-range.js'
import { type FieldTypeEntry, isWithin } from './field-types.js'
import type { MetaCommand, MetaState } from './meta-state.js'
import type { RemovedRows } from './removed-rows.js'
import { rowsForgottenBy } from './row-removals.js'

/** New fields of one measurement in the shard group with these bounds. */
export interface NewFields extends TimeRange {
  readonly database: string
  readonly retentionPolicy: string
  readonly measurement: string
  readonly fields: readonly (readonly [string, FieldType])[]
}

export interface TypeClaim extends NewFields {
  /** Of the change that made it. */
  readonly index: number
  /** Unique among all claims. */
  readonly id: string
}

export type ClaimCommand =
  | { readonly kind: 'claim-types'; readonly claims: readonly NewFields[] }
  | { readonly kind: 'release-types'; readonly ids: readonly string[] }

export interface ClaimedType {
  readonly type: FieldType
  readonly index: number
}

type FieldPlace = Pick<FieldTypeEntry, 'retentionPolicy' | 'startNs' | 'measurement' | 'field'>

const NO_CLAIMS: readonly TypeClaim[] = []
/** Of the names in one claim, so that it fits into a change. */
const CHARACTERS_MAX = 2 ** 15

const typesByList = new WeakMap<readonly TypeClaim[], ReadonlyMap<string, ClaimedType>>()

/** Undefined when no listed claim has the field. */
export function claimedType(state: MetaState, database: string, place: FieldPlace): ClaimedType | undefined {
  const { typeClaims = NO_CLAIMS } = state
  if (typeClaims.length === 0) return undefined
  let types = typesByList.get(typeClaims)
  if (types === undefined) {
    types = new Map(
      typeClaims.flatMap((claim) =>
        claim.fields.map(([field, type]) => [keyOf(claim.database, { field, ...claim }), { type, index: claim.index }]),
      ),
    )
    typesByList.set(typeClaims, types)
  }
  return types.get(keyOf(database, place))
}

export function toNewFields(database: string, entries: readonly FieldTypeEntry[]): NewFields[] {
  const groups = groupBy(entries, (entry) => keyOf(database, { ...entry, field: '' }))
  return [...groups.values()].flatMap((group) => {
    const [{ retentionPolicy, measurement, startNs, endNs }] = group
    const parts: [string, FieldType][][] = []
    let size = Number.POSITIVE_INFINITY
    for (const { field, type } of group) {
      if (size > CHARACTERS_MAX) {
        parts.push([])
        size = 0
      }
      parts[parts.length - 1].push([field, type])
      size += field.length + type.length
    }
    return parts.map((fields) => ({ database, retentionPolicy, measurement, startNs, endNs, fields }))
  })
}

/** The state with the claims that are left after the command. `index`: its place in the order of all changes. */
export function rememberClaims(state: MetaState, command: MetaCommand, index: number): MetaState {
  const { typeClaims = NO_CLAIMS } = state
  if (command.kind === 'claim-types') {
    return { ...state, typeClaims: [...typeClaims, ...winners(state, command.claims, index)] }
  }
  if (command.kind === 'release-types') {
    const ids = new Set(command.ids)
    return { ...state, typeClaims: typeClaims.filter(({ id }) => !ids.has(id)) }
  }
  const removed = rowsForgottenBy(command)
  if (typeClaims.length === 0 || !removed?.isDrop) return state
  return { ...state, typeClaims: typeClaims.filter((claim) => !isDropped(claim, removed)) }
}

/** The fields that nobody has claimed before, of policies that exist. */
function winners(state: MetaState, claims: readonly NewFields[], index: number): TypeClaim[] {
  const taken = new Set<string>()
  return claims.flatMap((claim, i) => {
    const { database, retentionPolicy } = claim
    if (!state.databases.get(database)?.retentionPolicies.some(({ name }) => name === retentionPolicy)) return []
    const fields = claim.fields.filter(([field]) => {
      const place = { field, ...claim }
      const key = keyOf(database, place)
      const isFirst = !taken.has(key) && claimedType(state, database, place) === undefined
      taken.add(key)
      return isFirst
    })
    return fields.length === 0 ? [] : { ...claim, fields, index, id: `${index}.${i}` }
  })
}

function isDropped(claim: TypeClaim, { database, retentionPolicy, measurement, range }: RemovedRows): boolean {
  return (
    claim.database === database &&
    (retentionPolicy === '' || claim.retentionPolicy === retentionPolicy) &&
    (measurement === '' || claim.measurement === measurement) &&
    isWithin(claim, range)
  )
}

function keyOf(database: string, { retentionPolicy, startNs, measurement, field }: FieldPlace): string {
  return JSON.stringify([database, retentionPolicy, String(startNs), measurement, field])
}
