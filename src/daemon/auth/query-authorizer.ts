/**
 * Checks the privileges of a query. All statements of a request are checked before the first one runs; when one is not
 * allowed, none runs. Each check looks at the user's privileges of that moment, because a node of a cluster may have caught up.
 */

import {
  type FluxAuthorizer,
  HyperbyteError,
  hasAdmin,
  hasCopies,
  type MetaState,
  printStatement,
  type QueryAuthorizer,
  requiredPrivileges,
  type Statement,
} from '../../engine/index.js'
import { PAGE_AUTHORIZER } from './foreign-pages.js'
import { currentIdentity, type Identity, nameOf } from './identity.js'
import { may } from './may.js'

/** null when everything is allowed. */
export function authorizerOf(identity: Identity, users: { readonly meta: MetaState }): QueryAuthorizer | null {
  switch (identity.kind) {
    case 'unrestricted':
      return null
    case 'page':
      return PAGE_AUTHORIZER
    case 'user':
    case 'token':
      return loginAuthorizer(identity, users)
    case 'anonymous':
      return bootstrapAuthorizer(users)
  }
}

/** Says which databases the identity may know of. Before there is an admin, nobody may know any. */
export function visibilityOf(identity: Identity, users: { readonly meta: MetaState }): (database: string) => boolean {
  return (database) => may(identity, 'see', database, users.meta)
}

/** As `authorizerOf`, for SQL and Flux, which learn their databases only while they are planned. */
export function databaseAuthorizerOf(identity: Identity, users: { readonly meta: MetaState }): FluxAuthorizer | null {
  if (identity.kind === 'unrestricted') return null
  if (identity.kind === 'page') return PAGE_AUTHORIZER
  const current = (): Identity => {
    if (identity.kind === 'anonymous') throw forbidden(NO_ADMIN)
    return requireCurrent(identity, users.meta)
  }
  return {
    checkLogin: current,
    mayRead: (database) => may(current(), 'read', database, users.meta),
    mayWrite: (database) => may(current(), 'write', database, users.meta),
  }
}

const NO_ADMIN = 'create admin user first or disable authentication'

function requireCurrent(login: Identity, meta: MetaState): Identity {
  const current = currentIdentity(login, meta)
  if (current !== null) return current
  const reason = login.kind === 'token' ? 'was revoked or has expired' : 'was dropped or has another password'
  throw forbidden(`${nameOf(login)} ${reason}`)
}

/** While there is no admin, only a request that begins by creating one may run. */
function bootstrapAuthorizer(users: { readonly meta: MetaState }): QueryAuthorizer {
  return {
    checkStatements: ([first]) => {
      if (hasAdmin(users.meta)) throw forbidden('another client has created the first admin: log in')
      if (first === undefined || (first.kind === 'create-user' && first.isAdmin)) return
      throw forbidden(NO_ADMIN)
    },
    isDatabaseVisible: () => true,
    isBootstrap: true,
  }
}

function loginAuthorizer(login: Identity, users: { readonly meta: MetaState }): QueryAuthorizer {
  let identity = login
  return {
    checkStatements: (statements, database) => {
      identity = requireCurrent(login, users.meta)
      if (may(identity, 'admin')) return
      for (const statement of statements) {
        const missing = missingPrivilege(identity, statement, database, users.meta)
        if (missing === null) continue
        throw forbidden(
          `${nameOf(identity)} not authorized to execute statement '${printStatement(statement)}', requires ${missing}`,
        )
      }
    },
    isDatabaseVisible: (database) => may(identity, 'see', database, users.meta),
  }
}

function missingPrivilege(
  identity: Identity,
  statement: Statement,
  defaultDatabase: string,
  meta: MetaState,
): string | null {
  for (const needed of requiredPrivileges(statement)) {
    if (needed.kind === 'admin') return 'admin privilege'
    const database = needed.database || defaultDatabase || (needed.fallback ?? '')
    if (may(identity, needed.privilege === 'READ' ? 'read' : 'write', database, meta)) continue
    return hasCopies(meta, database) ? 'admin privilege' : `${needed.privilege} on ${database}`
  }
  return may(identity, statement.kind === 'show-databases' ? 'collect' : 'query') ? null : 'READ or WRITE'
}

function forbidden(reason: string): HyperbyteError {
  return new HyperbyteError('forbidden', `error authorizing query: ${reason}`)
}
