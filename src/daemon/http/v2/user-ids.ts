/** Our users have names, and InfluxDB 2.x addresses them by ID. */

import { idOfBucketName, type MetaState, type User } from '../../../engine/index.js'
import type { Identity } from '../../auth/identity.js'

/** A later user of the same name has another ID. */
export function userIdOf({ name, jwtsAfterMs = 0 }: User): string {
  return idOfBucketName(`${jwtsAfterMs} ${name}`)
}

/** The user who has logged in, or to whom the token belongs. */
export function userOf(identity: Identity, meta: MetaState): User | undefined {
  if (identity.kind === 'token') return meta.users.get(identity.token.user ?? '')
  return identity.kind === 'user' ? identity.user : undefined
}
