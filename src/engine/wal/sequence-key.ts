/** The key of a group of records in LevelDB: the sequence of its last record, big-endian. */

export function sequenceKey(sequence: bigint): Uint8Array {
  const key = Buffer.alloc(8)
  key.writeBigUInt64BE(sequence)
  return key
}

/** The keys of probes have other lengths. */
export function isSequenceKey(key: Uint8Array): boolean {
  return key.length === 8
}

/** Whether the key is that of a group with a record behind `sequence`. */
export function isKeyBehind(key: Uint8Array, sequence: bigint): boolean {
  return isSequenceKey(key) && Buffer.from(key).readBigUInt64BE(0) > sequence
}
