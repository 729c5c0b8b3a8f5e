/**
 * Decodes the texts of a Parquet column chunk without DuckDB. A page has a number for each text, which the kernel decodes: its place in
 * the chunk's dictionary, or its length. Then the bytes of all texts follow each other at the end of the page.
 */

import { isValid } from '../domain/columns/column.js'
import { decodePage, type Unpack, unpackPage } from './decode-chunk.js'
import { KERNEL_START, place, placeValues } from './kernel/kernel.js'

const DELTA_BINARY_PACKED = 5
const DELTA_LENGTH_BYTE_ARRAY = 6
const RLE_DICTIONARY = 8
const LENGTH_BYTES = 4

export interface TextColumn {
  readonly type: 'string'
  /** '' where a value is missing. */
  readonly values: string[]
  readonly validity: Uint32Array | null
}

/** Throws when the chunk is something else than expected. */
export function decodeTexts(chunk: Uint8Array, unpack: Unpack, rowCount: number): TextColumn {
  const numbers = { values: new Int32Array(rowCount), validity: null as Uint32Array | null }
  const values: string[] = []
  let dictionary: string[] = []
  for (let position = 0; values.length < rowCount; ) {
    const page = unpackPage(chunk, position, unpack)
    const bytes = Buffer.from(page.bytes.buffer, page.bytes.byteOffset, page.bytes.length)
    position = page.next
    if (page.isDictionary) {
      dictionary = readDictionary(bytes)
      continue
    }
    const hasLengths = page.encoding === DELTA_LENGTH_BYTE_ARRAY
    if (!hasLengths && page.encoding !== RLE_DICTIONARY)
      throw new Error(`a Parquet page has the encoding ${page.encoding}`)
    // In the kernel's dictionary, each entry is its own place.
    const at = placeValues(BigInt64Array.from(dictionary.keys(), BigInt), 0, dictionary.length, KERNEL_START)
    const encoding = hasLengths ? DELTA_BINARY_PACKED : RLE_DICTIONARY
    const from = values.length
    const placed = { at, end: at + bytes.length, dictionary: KERNEL_START, free: place(bytes, at) }
    decodePage({ encoding, rowCount: page.rowCount, ...placed }, numbers, from)
    const ofPage = numbers.values.subarray(from, from + page.rowCount)
    if (hasLengths) cutTexts(bytes, ofPage, values)
    else for (const entry of ofPage) values.push(isValid(numbers.validity, values.length) ? dictionary[entry] : '')
  }
  return { type: 'string', values, validity: numbers.validity }
}

/** `| length u32 | UTF-8 |` for each text. */
function readDictionary(bytes: Buffer): string[] {
  const texts: string[] = []
  for (let at = 0; at < bytes.length; ) {
    const start = at + LENGTH_BYTES
    at = start + bytes.readUInt32LE(at)
    texts.push(bytes.toString('utf8', start, at))
  }
  return texts
}

/** A missing value has the length 0. */
function cutTexts(bytes: Buffer, lengths: Int32Array, texts: string[]): void {
  let at = lengths.reduce((start, length) => start - length, bytes.length)
  for (const length of lengths) texts.push(bytes.toString('utf8', at, (at += length)))
}
