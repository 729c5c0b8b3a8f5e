/** Checks whether an identity may write to a database. Returns null, or InfluxDB's 403 text. */

import type { MetaState } from '../../engine/index.js'
import { currentIdentity, type Identity, nameOf } from './identity.js'
import { may } from './may.js'

export function checkWrite(identity: Identity, database: string, meta: MetaState): string | null {
  const current = currentIdentity(identity, meta)
  if (current !== null && may(current, 'append', database, meta)) return null
  if (identity.kind === 'anonymous') return `user is required to write to database ${quoted(database)}`
  return `${quoted(nameOf(identity))} ${identity.kind} is not authorized to write to database ${quoted(database)}`
}

function quoted(name: string): string {
  return JSON.stringify(name)
}
