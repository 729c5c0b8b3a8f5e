/**
 * Verifies bearer tokens: JWT signed by HMAC with the shared secret, with an expiry. Other algorithms, above all
 * `none`, are refused before anything is computed. The texts are those of InfluxDB and its JWT package.
 */

export type JwtOutcome =
  | { readonly kind: 'user'; readonly username: string; readonly issuedMs?: number }
  | { readonly kind: 'refused'; readonly text: string }

/** A shorter key can be guessed offline from one token. */
export const SECRET_BYTES_MIN = 32

const ALGORITHMS = ['HS256', 'HS384', 'HS512']

/** The library loads with the first token, because most servers never get one. */
export async function verifyJwt(token: string, secret: string, nowSeconds: number): Promise<JwtOutcome> {
  if (token.split('.').length !== 3) return refuse('token contains an invalid number of segments')
  const { compactVerify, decodeJwt, decodeProtectedHeader } = await import('jose')
  try {
    const { alg } = decodeProtectedHeader(token)
    const claims = decodeJwt(token)
    if (alg === undefined) return refuse('signing method (alg) is unspecified.')
    if (!ALGORITHMS.includes(alg)) return refuse(`unexpected signing method: ${alg}`)
    return await compactVerify(token, Buffer.from(secret), { algorithms: ALGORITHMS }).then(
      () => checkClaims(claims, nowSeconds),
      () => refuse('signature is invalid'),
    )
  } catch {
    return refuse('invalid token')
  }
}

/** InfluxDB's rules differ from the library's: a token is valid at the moment of its expiry, and not before `iat`. */
function checkClaims(claims: Readonly<Record<string, unknown>>, nowSeconds: number): JwtOutcome {
  const expiry = claims['exp']
  if (typeof expiry !== 'number' || expiry === 0) return refuse('token expiration required')
  if (nowSeconds > expiry) return refuse('Token is expired')
  const notBefore = claims['nbf']
  if (typeof notBefore === 'number' && nowSeconds < notBefore) return refuse('Token is not valid yet')
  const issuedAt = claims['iat']
  if (typeof issuedAt === 'number' && nowSeconds < issuedAt) return refuse('Token used before issued')
  const username = claims['username']
  if (typeof username !== 'string') return refuse('username in token must be a string')
  if (username === '') return refuse('token must contain a username')
  const issuedMs = claims['hb_issued_ms']
  return { kind: 'user', username, ...(typeof issuedMs === 'number' && { issuedMs }) }
}

function refuse(text: string): JwtOutcome {
  return { kind: 'refused', text }
}
