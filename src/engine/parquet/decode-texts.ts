/**
 * Decodes the strings of a Parquet column chunk without DuckDB. The kernel decodes a number for each string: its place in the chunk's
 * dictionary, or its length. In the second case, the bytes of all strings follow each other at the end of the page.
 */

import { isValid } from '../domain/columns/column.js'
import { decodePage, type NumberColumn, type UnpackedPage, unpackPage } from './decode-chunk.js'
import { ENCODING } from './format.js'
import { KERNEL_START, place, placeValues } from './kernel/kernel.js'
import type { Unpack } from './open-codecs.js'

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
    const from = values.length
    position = page.next
    if (page.isDictionary) {
      dictionary = readPlain(bytes, 0)
      continue
    }
    // A plain page is its own dictionary, in which each value is the next entry.
    const entries =
      page.encoding === ENCODING.plain ? readPlain(bytes, LENGTH_BYTES + bytes.readUInt32LE()) : dictionary
    decodeNumbers(page, entries.length, numbers, from)
    const ofPage = numbers.values.subarray(from, from + page.rowCount)
    if (page.encoding === ENCODING.deltaLengthByteArray) cutTexts(bytes, ofPage, values)
    else pickTexts(entries, ofPage, numbers.validity, values)
  }
  return { type: 'string', values, validity: numbers.validity }
}

function decodeNumbers(
  { bytes, encoding, rowCount }: UnpackedPage,
  entryCount: number,
  column: NumberColumn,
  row: number,
): void {
  const places = new Uint32Array(2 * entryCount)
  for (let i = 0; i < entryCount; i++) places[2 * i] = i
  // In the kernel's dictionary, each entry is its own place, as 64 bits.
  const at = placeValues(places, 0, places.length, KERNEL_START)
  const page = encoding === ENCODING.plain ? withValues(bytes, places) : bytes
  const placed = { at, end: at + page.length, dictionary: KERNEL_START, free: place(page, at), rowCount }
  const isLengths = encoding === ENCODING.deltaLengthByteArray
  decodePage({ encoding: isLengths ? ENCODING.deltaBinaryPacked : encoding, ...placed }, column, row)
}

/** Replaces all that follows the levels. */
function withValues(page: Uint8Array, values: Uint32Array): Uint8Array {
  const levelsEnd = LENGTH_BYTES + new DataView(page.buffer, page.byteOffset).getUint32(0, true)
  return Buffer.concat([page.subarray(0, levelsEnd), new Uint8Array(values.buffer)])
}

/** `| length u32 | UTF-8 |` for each string, from `at` on. */
function readPlain(bytes: Buffer, at: number): string[] {
  const texts: string[] = []
  while (at < bytes.length) {
    const start = at + LENGTH_BYTES
    at = start + bytes.readUInt32LE(at)
    texts.push(bytes.toString('utf8', start, at))
  }
  return texts
}

function pickTexts(
  entries: readonly string[],
  places: Int32Array,
  validity: Uint32Array | null,
  texts: string[],
): void {
  for (let i = 0; i < places.length; i++) texts.push(isValid(validity, texts.length) ? entries[places[i]] : '')
}

/** A missing value has the length 0. */
function cutTexts(bytes: Buffer, lengths: Int32Array, texts: string[]): void {
  let at = lengths.reduce((start, length) => start - length, bytes.length)
  for (const length of lengths) texts.push(bytes.toString('utf8', at, (at += length)))
}
