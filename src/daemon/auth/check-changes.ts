/** Checks whether an identity may read the change feed: that of one database needs READ, that of all databases an admin. */

import { HyperbyteError, type MetaState } from '../../engine/index.js'
import { currentUser, type Identity } from './authenticator.js'
import { mayUse } from './may-use.js'

/** `database` '' = all. Throws `forbidden`. */
export function checkChanges(identity: Identity, database: string, meta: MetaState): void {
  if (identity.kind === 'unrestricted') return
  const user = identity.kind === 'user' ? currentUser(identity.user, meta) : undefined
  if (user?.isAdmin || (user !== undefined && database !== '' && mayUse(user, 'READ', database, meta))) return
  const text =
    database === ''
      ? 'the changes of all databases require admin privilege; name one database with db'
      : `the changes of ${JSON.stringify(database)} require READ on it`
  throw new HyperbyteError('forbidden', text)
}
