/**
 * The type of each field, by retention policy, shard group and measurement. A field has one type within a shard group and
 * may have another in the next. Only `record` and `load` add types.
 *
 * Field types stay when their rows are deleted, unless `freesTypes` of row-removals.ts says otherwise. A measurement is dormant in a shard group that has no row of it left. Its types
 * there still apply to new points, but queries and SHOW statements do not see them.
 */

import { Interner } from '../domain/collections/interner.js'
import { FIELD_TYPE_PRECEDENCE, type FieldType } from '../domain/field-type.js'
import { ALL_TIME, intersects, type TimeRange } from '../domain/time-range.js'

/** One measurement in one shard group. The registry stores its types under one key. */
export interface TypeScope {
  readonly retentionPolicy: string
  /** Start and end of the shard group. */
  readonly startNs: bigint
  readonly endNs: bigint
  readonly measurement: string
}

/** The type of one field in one shard group, as the registry stores it. */
export interface FieldTypeEntry extends TypeScope {
  readonly field: string
  readonly type: FieldType
  /** The shard group has no row of the measurement any more. */
  readonly isDormant?: boolean
}

export interface ShardGroupTypes {
  readonly startNs: bigint
  readonly endNs: bigint
  readonly measurements: ReadonlyMap<string, ReadonlyMap<string, FieldType>>
}

interface MutableShardGroup extends ShardGroupTypes {
  readonly measurements: Map<string, Map<string, FieldType>>
  readonly dormant: Set<string>
  /** Measurements whose types have changed since `takeChanged`. */
  readonly changed: Set<string>
}

type Fields = ReadonlyMap<string, FieldType>
type TypeSets = ReadonlyMap<string, ReadonlySet<FieldType>>

const ONLY_TYPE: TypeSets = new Map(FIELD_TYPE_PRECEDENCE.map((type) => [type, new Set([type])]))

/** Most shard groups of a measurement have the same fields. They share one map, which is copied on write. */
const schemas = new Interner<Map<string, FieldType>>()
const sharedSchemas = new WeakSet<Fields>()
/** The registry gives equal entries as one list. */
const loadedSchemas = new WeakMap<object, Map<string, FieldType>>()

/** The types of a scope at one moment. */
export interface ScopeTypes extends TypeScope {
  readonly fields: Fields
  readonly isDormant: boolean
}

export class FieldTypes {
  /** How many pairs of measurement and shard group are dormant. */
  dormantCount = 0
  /** By policy, then by start. */
  readonly #policies = new Map<string, Map<bigint, MutableShardGroup>>()
  /** The answers of `typesIn` for single shard groups. */
  readonly #typeSets = new WeakMap<Fields, TypeSets>()
  /** By measurement. Most of its shard groups have the same fields, and then share one answer. */
  readonly #lastTypeSets = new Map<string, TypeSets>()
  /** The answers of `measurementsOf`, by policy. Every change of a policy removes its answer. */
  readonly #names = new Map<string, readonly string[]>()

  /** The policies that have types. */
  policies(): string[] {
    return [...this.#policies.keys()]
  }

  /** undefined when no point was ever stored there. */
  shardGroup(retentionPolicy: string, startNs: bigint): ShardGroupTypes | undefined {
    return this.#policies.get(retentionPolicy)?.get(startNs)
  }

  /** Every type each field has in the shard groups that `range` touches. An answer never changes afterwards. */
  typesIn(retentionPolicy: string, measurement: string, range: TimeRange): TypeSets {
    const found: TypeSets[] = []
    for (const group of this.#policies.get(retentionPolicy)?.values() ?? []) {
      if (!intersects(group, range) || group.dormant.has(measurement)) continue
      const fields = group.measurements.get(measurement)
      const types = fields && (this.#typeSets.get(fields) ?? this.#makeTypeSets(measurement, fields))
      if (types && types !== found.at(-1)) found.push(types)
    }
    return uniteTypes(found)
  }

  #makeTypeSets(measurement: string, fields: Fields): TypeSets {
    const made = new Map([...fields].map(([field, type]) => [field, ONLY_TYPE.get(type)!]))
    const last = this.#lastTypeSets.get(measurement)
    const isSame = last?.size === made.size && [...made].every(([field, types]) => last.get(field) === types)
    const typeSets = isSame ? last : made
    this.#typeSets.set(fields, typeSets)
    this.#lastTypeSets.set(measurement, typeSets)
    return typeSets
  }

  /** How many of the shard groups that `range` touches have rows of the measurement. */
  shardGroupCount(retentionPolicy: string, measurement: string, range: TimeRange): number {
    let count = 0
    for (const group of this.#policies.get(retentionPolicy)?.values() ?? []) {
      if (intersects(group, range) && group.measurements.has(measurement) && !group.dormant.has(measurement)) count++
    }
    return count
  }

  /** Measurements of the shard groups that `range` touches, in any order. */
  measurementsIn(retentionPolicy: string, range: TimeRange): Set<string> {
    const names = new Set<string>()
    for (const group of this.#policies.get(retentionPolicy)?.values() ?? []) {
      if (!intersects(group, range)) continue
      for (const name of group.measurements.keys()) names.add(name)
    }
    return names
  }

  /** Measurements with rows, sorted. */
  measurementsOf(retentionPolicy: string): readonly string[] {
    return getOrSet(this.#names, retentionPolicy, () => {
      const names = new Set<string>()
      for (const group of this.#policies.get(retentionPolicy)?.values() ?? []) {
        for (const name of group.measurements.keys()) if (!group.dormant.has(name)) names.add(name)
      }
      return [...names].sort()
    })
  }

  /** Shard groups that `range` touches and that have types of the measurement, dormant or not. */
  groupsIn(retentionPolicy: string, measurement: string, range: TimeRange): readonly ShardGroupTypes[] {
    const groups = [...(this.#policies.get(retentionPolicy)?.values() ?? [])]
    return groups.filter((group) => intersects(group, range) && group.measurements.has(measurement))
  }

  setDormant(retentionPolicy: string, startNs: bigint, measurement: string, isDormant: boolean): void {
    const group = this.#policies.get(retentionPolicy)?.get(startNs)
    if (group === undefined || group.dormant.has(measurement) === isDormant) return
    this.dormantCount += isDormant ? 1 : -1
    if (isDormant) group.dormant.add(measurement)
    else group.dormant.delete(measurement)
    group.changed.add(measurement)
    this.#names.delete(retentionPolicy)
  }

  /** Adds what the registry has of one measurement in one shard group. That is no change. */
  load(range: TimeRange, entries: readonly Omit<FieldTypeEntry, 'startNs' | 'endNs'>[]): void {
    const [{ retentionPolicy, measurement, isDormant }] = entries
    const group = this.#groupOf(retentionPolicy, range)
    const fields = loadedSchemas.get(entries) ?? share(new Map(entries.map(({ field, type }) => [field, type])))
    loadedSchemas.set(entries, fields)
    group.measurements.set(measurement, fields)
    this.#names.delete(retentionPolicy)
    if (!isDormant) return
    group.dormant.add(measurement)
    this.dormantCount++
  }

  /**
   * Adds types. Of two types of a field, the first by precedence stays, so that the nodes of a cluster agree: below
   * `AGREED_TYPES_LEVEL` they may give it two types at once. Otherwise the second one is refused before. Returns whether anything is new.
   */
  record(entries: Iterable<FieldTypeEntry>): boolean {
    let isChanged = false
    const begun: (readonly [MutableShardGroup, string])[] = []
    for (const entry of entries) {
      const group = this.#groupOf(entry.retentionPolicy, entry)
      let fields = group.measurements.get(entry.measurement)
      const known = fields?.get(entry.field)
      if (known === undefined || isBefore(entry.type, known)) {
        if (fields === undefined) begun.push([group, entry.measurement])
        if (fields === undefined || sharedSchemas.has(fields))
          group.measurements.set(entry.measurement, (fields = new Map(fields)))
        fields.set(entry.field, entry.type)
        this.#typeSets.delete(fields)
        group.changed.add(entry.measurement)
        this.#names.delete(entry.retentionPolicy)
        isChanged = true
      }
      if (entry.isDormant) this.setDormant(entry.retentionPolicy, entry.startNs, entry.measurement, true)
    }
    // A map that grows field by field is shared at the next flush, so that it is not copied each time.
    for (const [{ measurements }, name] of begun) measurements.set(name, share(measurements.get(name)!))
    return isChanged
  }

  *entries(): Generator<FieldTypeEntry> {
    for (const [retentionPolicy, groups] of this.#policies) {
      for (const group of groups.values()) {
        for (const measurement of group.measurements.keys())
          yield* entriesOf(snapshotOf(retentionPolicy, group, measurement))
      }
    }
  }

  *scopes(): Generator<TypeScope> {
    for (const [retentionPolicy, groups] of this.#policies) {
      for (const { startNs, endNs, measurements } of groups.values()) {
        for (const measurement of measurements.keys()) yield { retentionPolicy, startNs, endNs, measurement }
      }
    }
  }

  /** Returns undefined when the scope has no types. */
  typesOf({ retentionPolicy, startNs, measurement }: Omit<TypeScope, 'endNs'>): ScopeTypes | undefined {
    const group = this.#policies.get(retentionPolicy)?.get(startNs)
    return group?.measurements.has(measurement) ? snapshotOf(retentionPolicy, group, measurement) : undefined
  }

  /** Returns all types of these measurements in the shard groups where they have changed since the last call. */
  takeChanged(measurements: ReadonlySet<string>): ScopeTypes[] {
    const changed: ScopeTypes[] = []
    for (const [retentionPolicy, groups] of this.#policies) {
      for (const group of groups.values()) {
        for (const measurement of group.changed) {
          if (!measurements.has(measurement)) continue
          group.changed.delete(measurement)
          if (group.measurements.has(measurement)) changed.push(snapshotOf(retentionPolicy, group, measurement))
        }
      }
    }
    return changed
  }

  /** Removes the measurement from one policy, or from all (''), for DROP MEASUREMENT. */
  removeMeasurement(measurement: string, retentionPolicy = ''): void {
    this.#lastTypeSets.delete(measurement)
    this.#names.clear()
    for (const [policy, groups] of this.#policies) {
      if (retentionPolicy !== '' && policy !== retentionPolicy) continue
      for (const [startNs, group] of groups) {
        this.setDormant(policy, startNs, measurement, false)
        group.measurements.delete(measurement)
        group.changed.delete(measurement)
      }
    }
  }

  /** Removes the measurement from one shard group. */
  removeFrom(retentionPolicy: string, startNs: bigint, measurement: string): void {
    const group = this.#policies.get(retentionPolicy)?.get(startNs)
    this.setDormant(retentionPolicy, startNs, measurement, false)
    group?.measurements.delete(measurement)
    group?.changed.delete(measurement)
    this.#names.delete(retentionPolicy)
  }

  removePolicy(retentionPolicy: string): void {
    for (const { dormant } of this.#policies.get(retentionPolicy)?.values() ?? []) this.dormantCount -= dormant.size
    this.#policies.delete(retentionPolicy)
    this.#names.delete(retentionPolicy)
  }

  /** Removes the shard groups that are completely inside the range. */
  removeIn(retentionPolicy: string, range: TimeRange): void {
    const groups = this.#policies.get(retentionPolicy)
    for (const [startNs, group] of groups ?? []) {
      if (!isWithin(group, range)) continue
      this.dormantCount -= group.dormant.size
      groups!.delete(startNs)
      this.#names.delete(retentionPolicy)
    }
  }

  #groupOf(retentionPolicy: string, { startNs, endNs }: TimeRange): MutableShardGroup {
    const groups = getOrSet(this.#policies, retentionPolicy, () => new Map<bigint, MutableShardGroup>())
    const make = () => ({
      startNs,
      endNs,
      measurements: new Map(),
      dormant: new Set<string>(),
      changed: new Set<string>(),
    })
    return getOrSet(groups, startNs, make)
  }
}

export function entriesOf({
  retentionPolicy,
  startNs,
  endNs,
  measurement,
  fields,
  isDormant,
}: ScopeTypes): FieldTypeEntry[] {
  const state = isDormant ? { isDormant } : {}
  return Array.from(fields, ([field, type]) => ({
    retentionPolicy,
    startNs,
    endNs,
    measurement,
    field,
    type,
    ...state,
  }))
}

function snapshotOf(
  retentionPolicy: string,
  { startNs, endNs, measurements, dormant }: MutableShardGroup,
  measurement: string,
): ScopeTypes {
  const fields = share(measurements.get(measurement)!)
  measurements.set(measurement, fields)
  return { retentionPolicy, startNs, endNs, measurement, fields, isDormant: dormant.has(measurement) }
}

function share(fields: Map<string, FieldType>): Map<string, FieldType> {
  if (sharedSchemas.has(fields)) return fields
  const shared = schemas.intern(JSON.stringify([...fields]), fields)
  sharedSchemas.add(shared)
  return shared
}

function uniteTypes(groups: readonly TypeSets[]): TypeSets {
  if (groups.length === 1) return groups[0]
  const united = new Map<string, ReadonlySet<FieldType>>()
  for (const fields of groups) {
    for (const [field, types] of fields) {
      const known = united.get(field) ?? types
      united.set(field, known === types ? types : new Set([...known, ...types]))
    }
  }
  return united
}

function isBefore(type: FieldType, other: FieldType): boolean {
  return FIELD_TYPE_PRECEDENCE.indexOf(type) < FIELD_TYPE_PRECEDENCE.indexOf(other)
}

/** Whether the group is inside the range. Groups may reach beyond the times that a point can have; a range does not. */
export function isWithin({ startNs, endNs }: TimeRange, range: TimeRange): boolean {
  const isStarted = range.startNs <= startNs || range.startNs === ALL_TIME.startNs
  return isStarted && (endNs <= range.endNs || range.endNs === ALL_TIME.endNs)
}

function getOrSet<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  const existing = map.get(key)
  if (existing !== undefined) return existing
  const made = make()
  map.set(key, made)
  return made
}
