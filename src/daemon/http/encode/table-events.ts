/**
 * One table with a fixed schema: the answer to an InfluxDB 3 client, or to `/sql` in Arrow. The schema comes first, also without
 * rows. A failure is thrown, before or after it. The formats of the HTTP routes and Arrow Flight encode these events.
 */

import type { Column, FieldType } from '../../../engine/index.ts'

/** Each is an Arrow type. */
export type TableType =
  | { readonly kind: FieldType | 'float32' | 'int32' }
  /** Nanoseconds since 1970 in UTC. `zone` is an IANA name or an offset such as `+01:00`. */
  | { readonly kind: 'time'; readonly zone?: string | undefined }
  /** Nanoseconds. */
  | { readonly kind: 'duration' }
  /** Days since 1970. */
  | { readonly kind: 'date' }
  /** The struct of a selector: a value of this type, and its time. Without a time, the whole struct is NULL. */
  | { readonly kind: 'selected'; readonly value: TableType }

export interface TableField {
  readonly name: string
  readonly type: TableType
  /** Only a stored column has one. The libraries build points from it. */
  readonly role?: 'tag' | 'field' | 'timestamp' | undefined
}

/**
 * `float32` comes in a column of floats. `int32`, `duration` and `date` come as integers. `selected` takes two columns, for its value and
 * its time, so there can be more columns than fields. A column may be longer than `rowCount`.
 */
export interface TableChunk {
  readonly kind: 'rows'
  readonly rowCount: number
  readonly columns: readonly Column[]
}

export type TableEvent = { readonly kind: 'schema'; readonly fields: readonly TableField[] } | TableChunk
