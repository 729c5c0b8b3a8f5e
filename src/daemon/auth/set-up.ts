/** The setup of InfluxDB 2.x: the first admin, a bucket and a token with the scope `admin`, in one change of the metadata. */

import { randomBytes } from 'node:crypto'
import {
  type Engine,
  HyperbyteError,
  hashPassword,
  idOfBucketName,
  JWT_TOLERANCE_MS,
  planBucket,
  requireSetupAllowed,
  SALT_BYTES,
} from '../../engine/index.js'
import { hashTokenValue, isShortToken, makeTokenValue } from './token-value.js'

export interface SetupOrder {
  readonly username: string
  /** '' gives the admin a random one, so that only the token works. */
  readonly password: string
  readonly bucket: string
  /** 0 = forever. */
  readonly retentionNs: bigint
  /** '' = a random one. */
  readonly token: string
}

export interface SetupResult {
  readonly token: string
  readonly tokenName: string
  readonly warnings: readonly string[]
}

/** Throws `invalid`. No message quotes a secret. */
export function checkSetup({ username, bucket, retentionNs, token }: SetupOrder): void {
  if (!/^\P{Cc}{1,255}$/u.test(username))
    throw new HyperbyteError('invalid', 'the username must have 1 to 255 characters')
  if (!/^\P{Cc}{0,1024}$/u.test(token) || token !== token.trim()) {
    throw new HyperbyteError(
      'invalid',
      'the token must be one line of at most 1024 characters, without spaces at its ends',
    )
  }
  if (retentionNs >= 2n ** 63n) throw new HyperbyteError('invalid', 'the retention is too long; 0 keeps points forever')
  planBucket(bucket, retentionNs)
}

/** Throws `conflict` unless `isSetupAllowed`. Of several concurrent setups, one succeeds. */
export async function setUp(engine: Engine, order: SetupOrder): Promise<SetupResult> {
  requireSetupAllowed(engine.catalog.meta)
  checkSetup(order)
  const { username, password, bucket, retentionNs } = order
  const token = order.token || makeTokenValue()
  // Users and tokens share one namespace.
  const tokenName = username === 'setup' ? 'setup-token' : 'setup'
  const passwordHash = await hashPassword(password || makeTokenValue(), randomBytes(SALT_BYTES))
  const createdMs = Date.now()
  await engine.applyMeta({
    kind: 'set-up',
    ...planBucket(bucket, retentionNs),
    alias: { name: bucket, id: idOfBucketName(bucket) },
    admin: { name: username, passwordHash, jwtsAfterMs: createdMs - JWT_TOLERANCE_MS },
    token: { name: tokenName, sha256: hashTokenValue(token), scopes: ['admin'], createdMs },
  })
  const warning = `the token ${tokenName} is short, so it may be guessed; replace it with hyperbyte token create`
  return { token, tokenName, warnings: isShortToken(token) ? [warning] : [] }
}
