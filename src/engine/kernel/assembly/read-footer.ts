/** Finds the column chunks in the footer of a Parquet file. The footer of a large file has thousands. */

import { nextField, place, readInteger, readLength, readListLength, skipField, startAt } from './thrift'

const CHUNK_BYTES: usize = 72

/** Where the next chunk is written. */
let target: usize = 0

/**
 * Writes each chunk to `chunks`, by row group: eight bytes for its first byte in the file, four each for its length after and before
 * packing, for its rows and its nulls, eight each for its smallest and its largest value, then four each for its type, its codec, a bit for each
 * encoding, whether both bounds are known, and the place and the length of its column's name. The last eight are a float:
 * the start of its column index, or without one the end of its offset index, or 0. Returns the end.
 */
export function readFooter(footer: usize, chunks: usize): usize {
  target = chunks
  startAt(footer)
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field === 4) {
      const count = readListLength()
      for (let i = 0; i < count; i++) readRowGroup()
    } else skipField()
  }
  return target
}

function readRowGroup(): void {
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field === 1) {
      const count = readListLength()
      for (let i = 0; i < count; i++) {
        readChunk()
        target += CHUNK_BYTES
      }
    } else skipField()
  }
}

function readChunk(): void {
  memory.fill(target, 0, CHUNK_BYTES)
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field === 3) readMetadata()
    else if (field === 4 || field === 6) store<f64>(target, readInteger() as f64, 64)
    else if (field === 5) store<f64>(target, load<f64>(target, 64) + (readInteger() as f64), 64)
    else skipField()
  }
}

function readMetadata(): void {
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field === 1) store<i32>(target, readInteger() as i32, 40)
    else if (field === 2) {
      const count = readListLength()
      let encodings: i32 = 0
      for (let i = 0; i < count; i++) encodings |= 1 << (readInteger() as i32)
      store<i32>(target, encodings, 48)
    } else if (field === 3) readName()
    else if (field === 4) store<i32>(target, readInteger() as i32, 44)
    else if (field === 5) store<u32>(target, readInteger() as u32, 16)
    else if (field === 6) store<u32>(target, min(readInteger(), 0xffffffff) as u32, 12)
    else if (field === 7) store<u32>(target, readInteger() as u32, 8)
    // The chunk begins with its dictionary, if it has one.
    else if (field === 9) store<i64>(target, readInteger())
    else if (field === 11) store<i64>(target, readInteger())
    else if (field === 12) readStatistics()
    else skipField()
  }
}

/** A path of one name, because our columns have no parts. */
function readName(): void {
  const count = readListLength()
  for (let i = 0; i < count; i++) {
    const length = readLength()
    store<i32>(target, place() as i32, 56)
    store<i32>(target, length, 60)
    startAt(place() + (length as usize))
  }
}

function readStatistics(): void {
  let known: i32 = 0
  for (let field = nextField(0); field !== 0; field = nextField(field)) {
    if (field !== 5 && field !== 6) {
      if (field === 3) store<u32>(target, readInteger() as u32, 20)
      else skipField()
      continue
    }
    const length = readLength()
    if (length === 8) {
      known++
      if (field === 5) store<i64>(target, load<i64>(place()), 32)
      else store<i64>(target, load<i64>(place()), 24)
    }
    startAt(place() + (length as usize))
  }
  store<i32>(target, known === 2 ? 1 : 0, 52)
}
