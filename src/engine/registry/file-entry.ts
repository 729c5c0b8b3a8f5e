/** The registry's entry for one Parquet file. Entries are immutable, because a file's content never changes. */

import { Interner } from '../domain/collections/interner.js'
import type { FieldType } from '../domain/field-type.js'
import type { TableName } from '../domain/table-name.js'
import type { TimeSpan } from '../domain/time-range.js'

export interface FileColumn {
  readonly kind: 'tag' | 'field'
  readonly name: string
  /** Name of the column in the file. It differs from `name` when two names would be equal. */
  readonly column: string
  /** Tags are strings. */
  readonly type: FieldType
}

export interface FileEntry extends TimeSpan {
  readonly id: number
  readonly table: TableName
  /** Relative to the data directory, '/' between parts. */
  readonly path: string
  /** Start of the shard group that the rows belong to. */
  readonly bucketStartNs: bigint
  /** 0 = written by a flush; a merge of level n has level n + 1. */
  readonly level: number
  readonly rowCount: number
  readonly byteCount: number
  /** WAL sequences of the first and last record with rows in the file. Files with a higher one win. */
  readonly minSequence: bigint
  readonly maxSequence: bigint
  /** Orders files with the same `maxSequence`: copies from another node have no sequences of their own. Absent = 0. */
  readonly copyOrder?: number
  /** Node that accepted the writes; 0 on a single node. */
  readonly origin: number
  /** SHA-256 of the file's bytes, hex. */
  readonly sha256: string
  /** Rows in this span may repeat points of files with lower sequences; null = no row does. */
  readonly late: TimeSpan | null
  /** Points in this span may have several rows in the file, with different stamps. Absent: none has. */
  readonly repeats?: TimeSpan
  readonly columns: readonly FileColumn[]
  /** Absent: the file is on the local disk. */
  readonly cold?: ColdPlace
}

/** Where a file is in the bucket. */
export interface ColdPlace {
  readonly key: string
  readonly etag: string
  /** SHA-256 of the file's index, hex. */
  readonly indexSha256: string
  /** When the file moved, in milliseconds since 1970. */
  readonly sinceMs: number
}

export function isCold({ cold }: FileEntry): boolean {
  return cold !== undefined
}

const columnLists = new Interner<readonly FileColumn[]>()

/** Most files of a table have the same columns, and their list can be a hundred times as large as the rest of an entry. */
export function shareColumns(columns: readonly FileColumn[]): readonly FileColumn[] {
  return columnLists.intern(JSON.stringify(columns), columns)
}
