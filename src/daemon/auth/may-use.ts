/** Whether a user may read or write a database. The copies of repairs have points of all databases, so no grant opens them. */

import { hasCopies, type MetaState, type User } from '../../engine/index.js'

export function mayUse(user: User, privilege: 'READ' | 'WRITE', database: string, meta: MetaState): boolean {
  if (user.isAdmin) return true
  const grant = user.grants.get(database)
  return (grant === privilege || grant === 'ALL PRIVILEGES') && !hasCopies(meta, database)
}
