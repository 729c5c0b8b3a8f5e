/** A task has the current privileges of the user or token that last set its text. */

import {
  type Engine,
  HyperbyteError,
  type MetaState,
  type QueryLimits,
  type TaskContext,
  type TaskOwner,
} from '../../engine/index.js'
import type { Identity, Login } from '../auth/identity.js'
import { databaseAuthorizerOf } from '../auth/query-authorizer.js'

export function ownerOf(identity: Identity): TaskOwner | null {
  if (identity.kind === 'token') return { kind: 'token', name: identity.token.name, mark: identity.token.sha256 }
  return identity.kind === 'user'
    ? { kind: 'user', name: identity.user.name, mark: String(identity.user.jwtsAfterMs ?? '') }
    : null
}

export function isOwner(identity: Identity, owner: TaskOwner | null): boolean {
  const own = ownerOf(identity)
  return own !== null && own.kind === owner?.kind && own.name === owner.name && own.mark === owner.mark
}

export function findLogin({ kind, name }: Pick<TaskOwner, 'kind' | 'name'>, meta: MetaState): Login | undefined {
  const [user, token] = [meta.users.get(name), meta.tokens?.find((each) => each.name === name)]
  return kind === 'user' ? user && { kind, user } : token && { kind: 'token', token }
}

export function taskContextOf({ catalog }: Engine, limits: QueryLimits, signal: AbortSignal): TaskContext {
  const authorizerOf = (owner: TaskOwner) => {
    const login = findLogin(owner, catalog.meta)
    if (login !== undefined && isOwner(login, owner)) return databaseAuthorizerOf(login, catalog)
    throw new HyperbyteError(
      'forbidden',
      `its owner, the ${owner.kind} ${owner.name}, is gone; set its script again to take it over`,
    )
  }
  return { signal, limits, authorizerOf }
}
