/**
 * `fields.idx`: `00 06 01 03`, then a protobuf message with measurements (1), each with a name (1) and fields (2), each with a
 * name (1) and a type (2). It may be out of date, so types come from the blocks. We need it only for keys that can be split in
 * several ways, and for a field whose blocks have two types.
 */

import { integerKey, ProtobufReader, partsOf } from '../../../client/codec/protobuf.ts'
import type { FieldType } from '../../../engine/index.ts'
import type { OpenShardFile } from '../shard.ts'
import { unlessMalformed } from './tsm-byte-reader.ts'
import { PART_BYTES_MAX, TsmFileReader } from './tsm-file-reader.ts'

const MAGIC = Buffer.from([0, 6, 1, 3])

const TYPES: Readonly<Record<number, FieldType>> = {
  1: 'float',
  2: 'integer',
  3: 'string',
  4: 'boolean',
  9: 'unsigned',
}

export type FieldsIndex = ReadonlyMap<string, ReadonlyMap<string, FieldType | undefined>>

/** The types of the fields, by measurement. Empty if the file is missing or damaged. */
export function readFieldsIndex(file: OpenShardFile | null): FieldsIndex {
  if (file === null || file.byteCount > PART_BYTES_MAX) return new Map()
  const bytes = new TsmFileReader(file).read(0, file.byteCount)
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC)) return new Map()
  const nameOf = (message: Buffer) => partsOf(message, 1)[0]?.toString() ?? ''
  const fieldsOf = (measurement: Buffer) =>
    [nameOf(measurement), new Map(partsOf(measurement, 2).map((field) => [nameOf(field), typeOf(field)]))] as const
  return new Map(unlessMalformed(() => partsOf(bytes.subarray(MAGIC.length), 1).map(fieldsOf)))
}

function typeOf(field: Buffer): FieldType | undefined {
  const reader = new ProtobufReader(field)
  for (let key = reader.key(); key !== 0; key = reader.key()) {
    if (key === integerKey(2)) return TYPES[reader.integer()]
    reader.skip(key)
  }
  return undefined
}
