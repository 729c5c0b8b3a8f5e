/**
 * Turns the bytes of a user name or password into a string, in the same way wherever they come from. Most clients send UTF-8.
 * Python's and the browsers' HTTP libraries put Latin-1 into headers, so bytes that are no UTF-8 count as Latin-1.
 */

import { isUtf8 } from 'node:buffer'

export function decodeLogin(bytes: Buffer): string {
  return bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1')
}

/** Leaves out what editors and shells add to a file: a byte order mark, and one line end. Windows PowerShell writes UTF-16. */
export function decodeSecretFile(bytes: Buffer): string {
  const isUtf16 = bytes[0] === 0xff && bytes[1] === 0xfe
  const text = isUtf16 ? bytes.toString('utf16le') : decodeLogin(bytes)
  return text.replace(/^\uFEFF/, '').replace(/\r?\n$/, '')
}
