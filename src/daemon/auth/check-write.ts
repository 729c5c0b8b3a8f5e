/** Checks whether an identity may write to a database. Returns null, or InfluxDB's 403 text. */

import type { MetaState } from '../../engine/index.js'
import { currentUser, type Identity } from './authenticator.js'
import { mayUse } from './may-use.js'

export function checkWrite(identity: Identity, database: string, meta: MetaState): string | null {
  switch (identity.kind) {
    case 'unrestricted':
      return null
    case 'anonymous':
      return `user is required to write to database ${quoted(database)}`
    case 'user': {
      const user = currentUser(identity.user, meta)
      if (user !== undefined && mayUse(user, 'WRITE', database, meta)) return null
      return `${quoted(identity.user.name)} user is not authorized to write to database ${quoted(database)}`
    }
  }
}

function quoted(name: string): string {
  return JSON.stringify(name)
}
