/**
 * The two parts of collectd's protocol that authenticate a sender. After the header of the part:
 *
 *   signature   | HMAC-SHA-256 of user and the rest of the packet | user |
 *   encryption  | user length u16 | user | IV 16 B | AES-256-OFB of: SHA-1 of the parts, the parts |
 *
 * The key of AES is the SHA-256 of the password.
 */

import { createDecipheriv, createHash, createHmac, timingSafeEqual } from 'node:crypto'

export type PasswordOf = (user: string) => string | undefined

const HMAC_BYTES = 32
const IV_BYTES = 16
const SHA1_BYTES = 20

/** Returns why the signature is not valid, or null. */
export function checkSignature(part: Buffer, rest: Buffer, passwordOf: PasswordOf): string | null {
  if (part.length <= HMAC_BYTES) return 'the signature is too short'
  const user = part.subarray(HMAC_BYTES)
  const password = passwordOf(user.toString())
  if (password === undefined) return unknownUser(user)
  const expected = createHmac('sha256', password).update(user).update(rest).digest()
  return timingSafeEqual(expected, part.subarray(0, HMAC_BYTES)) ? null : wrongPassword(user)
}

/** Returns the decrypted parts, or as a string why it cannot. */
export function decrypt(part: Buffer, passwordOf: PasswordOf): Buffer | string {
  const userEnd = part.length < 2 ? part.length : 2 + part.readUInt16BE(0)
  if (userEnd + IV_BYTES + SHA1_BYTES > part.length) return 'the encrypted part is too short'
  const user = part.subarray(2, userEnd)
  const password = passwordOf(user.toString())
  if (password === undefined) return unknownUser(user)
  const key = createHash('sha256').update(password).digest()
  const cipher = createDecipheriv('aes-256-ofb', key, part.subarray(userEnd, userEnd + IV_BYTES))
  const plain = cipher.update(part.subarray(userEnd + IV_BYTES))
  const parts = plain.subarray(SHA1_BYTES)
  const isIntact = timingSafeEqual(createHash('sha1').update(parts).digest(), plain.subarray(0, SHA1_BYTES))
  return isIntact ? parts : wrongPassword(user)
}

function unknownUser(user: Buffer): string {
  return `auth-file has no user ${JSON.stringify(user.toString('utf8', 0, 100))}`
}

function wrongPassword(user: Buffer): string {
  return `the packet is damaged, or the password of ${JSON.stringify(user.toString())} is not the one in auth-file`
}
