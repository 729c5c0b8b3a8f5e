/**
 * Parses a quoted string for the fast parser, four bytes a step.
 *
 * Fields like `level="warning"` repeat the same few strings. A cache returns a recent one again instead of making a new one. That saves
 * time here, and memory wherever the rows are kept. All requests share the cache, because a string depends only on its bytes.
 */

import { haveSameBytes } from '../domain/collections/have-same-bytes.js'
import type { ColumnBuilder } from '../domain/points/point-batch-builder.js'
import { BACKSLASH, QUOTE } from './bytes.js'
import { decodeBytes } from './decode-bytes.js'
import type { LineContext } from './line-context.js'

const QUOTES = 0x22222222
const BACKSLASHES = 0x5c5c5c5c
const ONES = 0x01010101
const HIGH_BITS = 0x80808080 | 0
const MULTIPLIER = 0x9e3779b1

const SLOT_BITS = 12
/** Longer strings seldom repeat. */
const CACHED_BYTES_MAX = 128
const cachedBytes = new DataView(new ArrayBuffer(CACHED_BYTES_MAX << SLOT_BITS))
const cachedLengths = new Uint8Array(1 << SLOT_BITS)
const cachedStrings: string[] = new Array(1 << SLOT_BITS).fill('')

/** Only the exact parser reads longer strings with escapes. */
const UNESCAPED_BYTES_MAX = 2 ** 16
const unescaped = Buffer.alloc(UNESCAPED_BYTES_MAX + 4)
const unescapedView = new DataView(unescaped.buffer, unescaped.byteOffset, unescaped.length)

/** Returns the position after the closing quote, which has a newline ahead, or -1. */
export function parseString(context: LineContext, column: ColumnBuilder, row: number, quote: number): number {
  const { body, view, lastNewline } = context
  if (body[quote] !== QUOTE) return -1
  const start = quote + 1
  let hash = 0
  let pos = start
  for (; pos + 4 <= lastNewline; pos += 4) {
    const word = view.getInt32(pos, true)
    if (hasQuoteOrBackslash(word)) break
    hash = Math.imul(hash ^ (hash >>> 15) ^ word, MULTIPLIER)
  }
  for (; pos < lastNewline; pos++) {
    const byte = body[pos]
    if (byte === BACKSLASH) return parseEscapedString(context, column, row, start)
    if (byte === QUOTE) {
      const isCached = pos - start <= CACHED_BYTES_MAX
      column.setString(row, isCached ? readCached(context, start, pos - start, hash) : decodeBytes(body, start, pos))
      return pos + 1
    }
    hash = Math.imul(hash ^ (hash >>> 15) ^ byte, MULTIPLIER)
  }
  return -1
}

/** The subtraction only borrows from zero bytes. */
function hasQuoteOrBackslash(word: number): boolean {
  const quotes = word ^ QUOTES
  const backslashes = word ^ BACKSLASHES
  return ((((quotes - ONES) & ~quotes) | ((backslashes - ONES) & ~backslashes)) & HIGH_BITS) !== 0
}

function readCached({ body, view }: LineContext, start: number, length: number, hash: number): string {
  const slot = hash >>> (32 - SLOT_BITS)
  const at = slot * CACHED_BYTES_MAX
  if (cachedLengths[slot] === length && haveSameBytes(cachedBytes, at, view, start, length)) return cachedStrings[slot]
  let i = 0
  for (; i + 4 <= length; i += 4) cachedBytes.setInt32(at + i, view.getInt32(start + i, true), true)
  for (; i < length; i++) cachedBytes.setUint8(at + i, body[start + i])
  cachedLengths[slot] = length
  cachedStrings[slot] = decodeBytes(body, start, start + length)
  return cachedStrings[slot]
}

/** A backslash escapes a quote or a backslash. Before any other byte it is part of the string. */
function parseEscapedString(context: LineContext, column: ColumnBuilder, row: number, start: number): number {
  const { body, view, lastNewline } = context
  const limit = Math.min(lastNewline, start + UNESCAPED_BYTES_MAX)
  let length = 0
  for (let pos = start; pos < limit; pos++) {
    for (; pos + 4 < limit; pos += 4, length += 4) {
      const word = view.getInt32(pos, true)
      if (hasQuoteOrBackslash(word)) break
      unescapedView.setInt32(length, word, true)
    }
    if (body[pos] === QUOTE) {
      column.setString(row, decodeBytes(unescaped, 0, length))
      return pos + 1
    }
    if (body[pos] === BACKSLASH && (body[pos + 1] === QUOTE || body[pos + 1] === BACKSLASH)) pos++
    unescaped[length++] = body[pos]
  }
  return -1
}
