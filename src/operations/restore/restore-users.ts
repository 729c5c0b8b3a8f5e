/** Gives an open data directory the users of a backup, with their passwords and their privileges on its databases. Other users stay. */

import type { Engine, MetaState } from '../../engine/index.js'

export async function restoreUsers(engine: Engine, { users }: MetaState): Promise<void> {
  for (const { grants, isAdmin, ...login } of users.values()) {
    const { name } = login
    if (engine.catalog.meta.users.has(name)) {
      await engine.applyMeta({ kind: 'set-password', ...login })
      await engine.applyMeta({ kind: 'set-admin', name, isAdmin })
    } else await engine.applyMeta({ kind: 'create-user', isAdmin, ...login })
    for (const [database, privilege] of grants) {
      if (engine.catalog.database(database) === undefined) continue
      await engine.applyMeta(
        privilege === 'NO PRIVILEGES'
          ? { kind: 'revoke', user: name, database, privilege: 'ALL PRIVILEGES' }
          : { kind: 'grant', user: name, database, privilege },
      )
    }
  }
}
