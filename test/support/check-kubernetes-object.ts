/**
 * Compares an object with Kubernetes' own schemas. They say what a field takes and which ones are needed; fields that no schema has
 * are found with the classes of the client, because an API server drops those without a word.
 */

import { createRequire } from 'node:module'
import { fileURLToPath } from 'node:url'
import * as client from '@kubernetes/client-node'

export interface KubernetesObject {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: {
    readonly name: string
    readonly labels?: Readonly<Record<string, string>>
    readonly annotations?: Readonly<Record<string, string>>
  }
}

interface Model {
  getAttributeTypeMap(): { readonly baseName: string; readonly type: string }[]
}

type SchemaClass = new (data: object) => { validate(): void }

const require = createRequire(import.meta.url)

/** Empty when an API server would take all of it. */
export function faultsOf(object: KubernetesObject): string[] {
  const { apiVersion, kind } = object
  // Loading all schemas takes seconds, so only this kind's module is loaded.
  const file = fileURLToPath(import.meta.resolve(`kubernetes-models/${apiVersion}/${kind}`))
  const { [kind]: Schema } = require(file) as Record<string, SchemaClass>
  const unknown = unknownFields(object, `${apiVersion.split('/').at(-1)!.toUpperCase()}${kind}`, kind)
  try {
    new Schema(object).validate()
    return unknown
  } catch (error) {
    return [...unknown, `${kind}: ${(error as Error).message}`]
  }
}

/** `type`: in the words of the client: `V1Pod`, `Array<V1Container>`, `{ [key: string]: V1JSONSchemaProps; }`. */
function unknownFields(value: unknown, type: string, place: string): string[] {
  const item = /^Array<(.*)>$/.exec(type)?.[1]
  if (item !== undefined) return (value as unknown[]).flatMap((each, i) => unknownFields(each, item, `${place}[${i}]`))
  const entry = /^\{ \[key: string\]: (.*); \}$/.exec(type)?.[1]
  const model = (client as unknown as Record<string, Model | undefined>)[type]
  if (entry === undefined && model?.getAttributeTypeMap === undefined) return []
  // A null removes the field.
  return Object.entries(value ?? {}).flatMap(([name, field]) => {
    const known = entry ?? model?.getAttributeTypeMap().find(({ baseName }) => baseName === name)?.type
    return known === undefined ? [`${place} has no field ${name}`] : unknownFields(field, known, `${place}.${name}`)
  })
}
