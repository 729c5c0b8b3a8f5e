/** The functions that read and write each type, which drivers look up to learn the type's binary format. */

import { TYPES } from '../values/types.js'
import { oidOf } from './session-facts.js'

export const PROCEDURE_KINDS = ['in', 'out', 'recv', 'send'] as const

/** PostgreSQL's names: `int4recv`, `numeric_recv`, `array_recv`. */
export function procedureOf(type: string, kind: (typeof PROCEDURE_KINDS)[number]): string {
  return /^(numeric|uuid|date|time|interval|array)/.test(type) ? `${type}_${kind}` : type + kind
}

/** The OID of each by its name. */
export const PROCEDURES: ReadonlyMap<string, number> = new Map(
  [...Object.keys(TYPES), 'array'].flatMap((type) =>
    PROCEDURE_KINDS.map((kind) => [procedureOf(type, kind), oidOf('pg_catalog', procedureOf(type, kind))] as const),
  ),
)
