/**
 * Encodes the values of one column chunk as uncompressed pages: a data page of version 1, and for strings and series a dictionary page.
 *
 *   | length u32 | one bit for each row: whether it has a value | the values that are there |
 */

import { ByteWriter } from '../../domain/collections/byte-writer.js'
import { type Column, isValid } from '../../domain/columns/column.js'
import { halvesOf } from '../../domain/columns/halves-of.js'
import { takeValues } from '../../domain/columns/take-values.js'
import { integerBoundsOf } from '../../domain/columns/time-bounds.js'
import { KERNEL_START, kernel, kernelBytes, placeAfter, placeValues } from '../../kernel/kernel.js'
import { ENCODING } from '../format.js'

/** The bytes are valid until the next pages are encoded. */
export interface ChunkPages {
  readonly encoding: number
  readonly dictionary: { readonly bytes: Uint8Array; readonly entryCount: number } | null
  readonly data: Uint8Array
  readonly nullCount: number
  /** Of integers and times, if there is one. */
  readonly bounds: { readonly min: bigint; readonly max: bigint } | null
}

/** See `packDeltas` in the kernel. */
const DELTA_BYTES_MAX = 9
const DELTA_BLOCK_BYTES = 1100
/** A run of equal values takes two or three bytes, and a packed value one or two. */
const RUN_LENGTH_MIN = 4

const data = new ByteWriter(4096)
const dictionary = new ByteWriter(4096)

export function encodePages(column: Column): ChunkPages {
  const present = beginPage(column)
  const nullCount = column.values.length - present.values.length
  const pages = { encoding: ENCODING.plain, dictionary: null, nullCount, bounds: null }
  switch (present.type) {
    case 'float':
      data.bytes(new Uint8Array(present.values.buffer, present.values.byteOffset, present.values.byteLength))
      return { ...pages, data: data.finish() }
    case 'boolean':
      writeBooleans(present.values)
      return { ...pages, data: data.finish() }
    case 'string':
      return { ...pages, ...writeEntries(listTexts(present.values)) }
    default: {
      const bounds = present.values.length === 0 ? null : integerBoundsOf(present.values, present.values.length)
      writeDeltas(present.values)
      return { ...pages, encoding: ENCODING.deltaBinaryPacked, data: data.finish(), bounds }
    }
  }
}

/** `ids` must be ascending. */
export function encodeSeriesPages(ids: BigUint64Array): ChunkPages {
  beginPage({ type: 'unsigned', values: ids, validity: null })
  const halves = halvesOf(ids)
  const places = new Uint32Array(ids.length)
  let entryCount = 0
  for (let row = 0; row < ids.length; row++) {
    const isNew = row === 0 || halves[2 * row] !== halves[2 * row - 2] || halves[2 * row + 1] !== halves[2 * row - 1]
    if (isNew) {
      dictionary.u64(ids[row])
      entryCount++
    }
    places[row] = entryCount - 1
  }
  return { ...writeEntries({ places, entryCount }), nullCount: 0, bounds: { min: ids[0], max: ids[ids.length - 1] } }
}

/** Writes which rows have a value, and returns these values. */
function beginPage(column: Column): Column {
  const { validity, values } = column
  const rowCount = values.length
  data.clear()
  dictionary.clear()
  data.u32(0)
  if (validity === null) {
    data.varint(2 * rowCount)
    data.u8(1)
  } else {
    const byteCount = Math.ceil(rowCount / 8)
    data.varint(2 * byteCount + 1)
    data.bytes(new Uint8Array(validity.buffer, validity.byteOffset, byteCount))
  }
  data.reserve(0).setUint32(0, data.length - 4, true)
  return validity === null ? column : takeValues({ ...column, validity: null }, validRows(validity, rowCount))
}

function validRows(validity: Uint32Array, rowCount: number): Uint32Array {
  const rows = new Uint32Array(rowCount)
  let count = 0
  for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) rows[count++] = row
  return rows.subarray(0, count)
}

function writeBooleans(values: Uint8Array): void {
  const bits = new Uint8Array(Math.ceil(values.length / 8))
  for (let i = 0; i < values.length; i++) if (values[i] !== 0) bits[i >>> 3] |= 1 << (i & 7)
  data.bytes(bits)
}

function writeDeltas(values: BigInt64Array | BigUint64Array): void {
  const target = placeValues(values, 0, values.length, KERNEL_START)
  placeAfter(target, values.length * DELTA_BYTES_MAX + DELTA_BLOCK_BYTES)
  data.bytes(kernelBytes().subarray(target, kernel.packDeltas(KERNEL_START, values.length, target)))
}

/** The place of each value in the dictionary, which has been written. */
interface Entries {
  readonly places: Uint32Array
  readonly entryCount: number
}

function listTexts(texts: readonly string[]): Entries {
  const known = new Map<string, number>()
  const places = new Uint32Array(texts.length)
  for (let i = 0; i < texts.length; i++) {
    const text = texts[i]
    let place = i > 0 && text === texts[i - 1] ? places[i - 1] : known.get(text)
    if (place === undefined) {
      known.set(text, (place = known.size))
      dictionary.text(text)
    }
    places[i] = place
  }
  return { places, entryCount: known.size }
}

/** Places take whole bytes, which Zstandard compresses better than bits. There are at most 65,536 entries. */
function writeEntries({ places, entryCount }: Entries): Pick<ChunkPages, 'encoding' | 'dictionary' | 'data'> {
  const width = entryCount <= 256 ? 1 : 2
  data.u8(8 * width)
  let runCount = 0
  for (let i = 0; i < places.length; i++) if (i === 0 || places[i] !== places[i - 1]) runCount++
  if (runCount * RUN_LENGTH_MIN <= places.length) writeRuns(places, width)
  else writePacked(places, width)
  return {
    encoding: ENCODING.rleDictionary,
    dictionary: { bytes: dictionary.finish(), entryCount },
    data: data.finish(),
  }
}

function writeRuns(places: Uint32Array, width: number): void {
  for (let from = 0, to = 0; from < places.length; from = to) {
    while (to < places.length && places[to] === places[from]) to++
    data.varint(2 * (to - from))
    data.u8(places[from] & 0xff)
    if (width === 2) data.u8(places[from] >>> 8)
  }
}

/** In groups of eight. */
function writePacked(places: Uint32Array, width: number): void {
  const groupCount = Math.ceil(places.length / 8)
  const packed = new (width === 1 ? Uint8Array : Uint16Array)(8 * groupCount)
  packed.set(places)
  data.varint(2 * groupCount + 1)
  data.bytes(new Uint8Array(packed.buffer))
}
