/** Issues the bearer tokens that verify-jwt.ts and InfluxDB accept. */

import { SignJWT } from 'jose'

/** The time of issue is a private claim. With `iat`, a server whose clock is slightly behind would refuse the token at first. */
export function signJwt(claims: { readonly username: string; readonly exp: number }, secret: string): Promise<string> {
  return new SignJWT({ ...claims, hb_issued_ms: Date.now() })
    .setProtectedHeader({ alg: 'HS256', typ: 'JWT' })
    .sign(Buffer.from(secret))
}
