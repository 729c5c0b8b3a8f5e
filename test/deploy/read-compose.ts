import { CORE_SCHEMA, load, mergeTag } from 'js-yaml'

/** Docker Compose reads YAML 1.2 with the merge key (`<<`) of YAML 1.1. */
export function readCompose(text: string): unknown {
  return load(text, { schema: CORE_SCHEMA.withTags(mergeTag) })
}
