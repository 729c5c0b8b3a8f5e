/**
 * `fields.idx`: `00 06 01 03`, then a protobuf message with measurements (1), each with a name (1) and fields (2), each with a
 * name (1). We need it only for keys that can be split in several ways. It may be out of date, so types come from the blocks.
 */

import { bytesKey, ProtobufReader } from '../../../client/codec/protobuf.js'
import type { OpenFile } from '../shard.js'
import { unlessMalformed } from './byte-reader.js'
import { FileReader, PART_BYTES_MAX } from './file-reader.js'

const MAGIC = Buffer.from([0, 6, 1, 3])

/** The names of the fields, by measurement. Empty if the file is missing or damaged. */
export function readFieldsIndex(file: OpenFile | null): ReadonlyMap<string, ReadonlySet<string>> {
  if (file === null || file.byteCount > PART_BYTES_MAX) return new Map()
  const bytes = new FileReader(file).read(0, file.byteCount)
  if (!bytes.subarray(0, MAGIC.length).equals(MAGIC)) return new Map()
  const nameOf = (message: Buffer) => partsOf(message, 1)[0]?.toString() ?? ''
  const fieldsOf = (measurement: Buffer) => [nameOf(measurement), new Set(partsOf(measurement, 2).map(nameOf))] as const
  return new Map(unlessMalformed(() => partsOf(bytes.subarray(MAGIC.length), 1).map(fieldsOf)))
}

function partsOf(message: Buffer, field: number): Buffer[] {
  const reader = new ProtobufReader(message)
  const parts: Buffer[] = []
  for (let key = reader.key(); key !== 0; key = reader.key()) {
    if (key === bytesKey(field)) parts.push(message.subarray(reader.span(), reader.pos))
    else reader.skip(key)
  }
  return parts
}
