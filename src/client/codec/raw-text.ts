/**
 * Carries bytes that are not UTF-8 through a string unchanged, so that the server can refuse their line. Each such byte becomes the
 * lone surrogate U+DC00 plus its value, as with Python's `surrogateescape`.
 */

import { isUtf8 } from 'node:buffer'

const SEQUENCE = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[\x80-\xff]/g
const RAW_BYTE = /([\udc80-\udcff])/gu

export function decodeRaw(bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString()
  return bytes.toString('latin1').replace(SEQUENCE, (found) => {
    const sequence = Buffer.from(found, 'latin1')
    return isUtf8(sequence) ? sequence.toString() : String.fromCharCode(...Array.from(sequence, (b) => 0xdc00 + b))
  })
}

export function encodeRaw(text: string): Buffer {
  const parts = text.split(RAW_BYTE)
  if (parts.length === 1) return Buffer.from(text)
  return Buffer.concat(parts.map((part, i) => (i % 2 === 0 ? Buffer.from(part) : Buffer.of(part.charCodeAt(0) & 0xff))))
}

/** The text as a server quotes it. */
export function replaceRaw(text: string): string {
  return text.replace(RAW_BYTE, '\ufffd')
}
