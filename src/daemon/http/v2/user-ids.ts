/** Our users have names, and InfluxDB 2.x addresses them by ID. */

import { idOfBucketName, type MetaState, type User } from '../../../engine/index.js'
import type { Identity } from '../../auth/identity.js'

/** A later user of the same name has another ID. */
export function userIdOf({ name, jwtsAfterMs = 0 }: Pick<User, 'name' | 'jwtsAfterMs'>): string {
  return idOfBucketName(`${jwtsAfterMs} ${name}`)
}

/** The permission of 2.x that the client needs for the user with this name. */
export function permissionOnUser(
  action: 'read' | 'write',
  name: string | undefined,
  identity: Identity,
  meta: MetaState,
): string {
  if (name === userOf(identity, meta)?.name) return `${action}:users/own`
  const user = meta.users.get(name ?? '')
  return user === undefined ? `${action}:users` : `${action}:users/${userIdOf(user)}`
}

/** The user who has logged in, or to whom the token belongs. */
export function userOf(identity: Identity, meta: MetaState): User | undefined {
  if (identity.kind === 'token') return meta.users.get(identity.token.user ?? '')
  return identity.kind === 'user' ? identity.user : undefined
}
