/** Issues the bearer tokens that verify-jwt.ts and InfluxDB accept. */

import { createHmac } from 'node:crypto'

/** The time of issue is a private claim. With `iat`, a server whose clock is slightly behind would refuse the token at first. */
export function signJwt(claims: { readonly username: string; readonly exp: number }, secret: string): string {
  const segments = [
    { alg: 'HS256', typ: 'JWT' },
    { ...claims, hb_issued_ms: Date.now() },
  ].map((part) => Buffer.from(JSON.stringify(part)))
  const signed = segments.map((segment) => segment.toString('base64url')).join('.')
  return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`
}
