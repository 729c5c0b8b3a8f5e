/** A schema has the types of a measurement's fields. Equal schemas share one map, which is copied on write. */

import { Interner } from '../domain/collections/interner.js'
import { FIELD_TYPE_PRECEDENCE, type FieldType } from '../domain/field-type.js'
import type { Schema } from '../domain/type-run.js'
import { fieldBytes } from './footprint.js'

export type TypeSets = ReadonlyMap<string, ReadonlySet<FieldType>>

const ONLY_TYPE: TypeSets = new Map(FIELD_TYPE_PRECEDENCE.map((type) => [type, new Set([type])]))

const interner = new Interner<Schema>()
/** The shared equal of each schema that must not change any more. */
const shared = new WeakMap<Schema, Schema>()
const typeSets = new WeakMap<Schema, TypeSets>()
const byteCounts = new WeakMap<Schema, number>()

/** Returns an equal schema. Neither changes afterwards. */
export function shareSchema(schema: Schema): Schema {
  let equal = shared.get(schema)
  if (equal === undefined) shared.set(schema, (equal = interner.intern(JSON.stringify([...schema]), schema)))
  return equal
}

export function isSharedSchema(schema: Schema): boolean {
  return shared.has(schema)
}

/** Changes the schema in place, unless it is shared. */
export function withFields(schema: Schema, added: Schema): Schema {
  const own = shared.has(schema) ? new Map(schema) : (schema as Map<string, FieldType>)
  let byteCount = schemaBytes(schema)
  for (const [field, type] of added) {
    if (!own.has(field)) byteCount += fieldBytes(field)
    own.set(field, type)
  }
  byteCounts.set(own, byteCount)
  typeSets.delete(own)
  return own
}

/** See footprint.ts. */
export function schemaBytes(schema: Schema): number {
  if (!byteCounts.has(schema))
    byteCounts.set(
      schema,
      [...schema.keys()].reduce((sum, name) => sum + fieldBytes(name), 0),
    )
  return byteCounts.get(schema)!
}

/** The order of the fields does not matter. */
export function isSameSchema(a: Schema, b: Schema): boolean {
  if (a === b) return true
  if (a.size !== b.size) return false
  for (const [field, type] of a) if (b.get(field) !== type) return false
  return true
}

/** Every type that each field has. The result never changes. For one schema it is the same object each time, so queries can cache plans. */
export function uniteSchemas(schemas: readonly Schema[]): TypeSets {
  const isOne = schemas.length > 0 && schemas.every((schema) => isSameSchema(schema, schemas[0]))
  if (!isOne) return unite(new Set(schemas))
  if (!typeSets.has(schemas[0])) typeSets.set(schemas[0], unite([schemas[0]]))
  return typeSets.get(schemas[0])!
}

function unite(schemas: Iterable<Schema>): TypeSets {
  const united = new Map<string, ReadonlySet<FieldType>>()
  for (const schema of schemas) {
    for (const [field, type] of schema) {
      const known = united.get(field)
      if (known === undefined) united.set(field, ONLY_TYPE.get(type)!)
      else if (!known.has(type)) united.set(field, new Set([...known, type]))
    }
  }
  return united
}
