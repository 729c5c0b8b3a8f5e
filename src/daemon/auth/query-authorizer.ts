/**
 * Checks the privileges of a query. All statements of a request are checked before the first one runs; when one is not
 * allowed, none runs. Each check looks at the user's privileges of that moment, because a node of a cluster may have caught up.
 */

import {
  HyperbyteError,
  hasAdmin,
  hasCopies,
  type MetaState,
  printStatement,
  type QueryAuthorizer,
  type RequiredPrivilege,
  requiredPrivileges,
  type SqlAuthorizer,
  type Statement,
  type User,
} from '../../engine/index.js'
import { currentUser, type Identity } from './authenticator.js'
import { mayUse } from './may-use.js'

/** null when everything is allowed. */
export function authorizerOf(identity: Identity, users: { readonly meta: MetaState }): QueryAuthorizer | null {
  switch (identity.kind) {
    case 'unrestricted':
      return null
    case 'user':
      return userAuthorizer(identity.user, users)
    case 'anonymous':
      return bootstrapAuthorizer(users)
  }
}

/** Says which databases the identity may know of. Before there is an admin, nobody may know any. */
export function visibilityOf(identity: Identity, users: { readonly meta: MetaState }): (database: string) => boolean {
  if (identity.kind === 'anonymous') return () => false
  const authorizer = authorizerOf(identity, users)
  return (database) => authorizer?.isDatabaseVisible(database) ?? true
}

/** As `authorizerOf`, for SQL. */
export function sqlAuthorizerOf(identity: Identity, users: { readonly meta: MetaState }): SqlAuthorizer | null {
  if (identity.kind === 'unrestricted') return null
  const current = (): User => {
    if (identity.kind === 'anonymous') throw forbidden(NO_ADMIN)
    return requireUser(identity.user, users.meta)
  }
  return {
    checkLogin: current,
    mayRead: (database) => mayUse(current(), 'READ', database, users.meta),
  }
}

const NO_ADMIN = 'create admin user first or disable authentication'

function requireUser(loggedIn: User, meta: MetaState): User {
  const user = currentUser(loggedIn, meta)
  if (user === undefined) throw forbidden(`${loggedIn.name} was dropped or has another password`)
  return user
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

function userAuthorizer(loggedIn: User, users: { readonly meta: MetaState }): QueryAuthorizer {
  let user = loggedIn
  return {
    checkStatements: (statements, database) => {
      user = requireUser(loggedIn, users.meta)
      if (!user.isAdmin) for (const statement of statements) checkStatement(user, statement, database, users.meta)
    },
    isDatabaseVisible: (database) =>
      mayUse(user, 'READ', database, users.meta) || mayUse(user, 'WRITE', database, users.meta),
  }
}

function checkStatement(user: User, statement: Statement, defaultDatabase: string, meta: MetaState): void {
  for (const needed of requiredPrivileges(statement)) {
    const missing = missingPrivilege(user, needed, defaultDatabase, meta)
    if (missing === null) continue
    throw forbidden(
      `${user.name} not authorized to execute statement '${printStatement(statement)}', requires ${missing}`,
    )
  }
}

function missingPrivilege(
  user: User,
  needed: RequiredPrivilege,
  defaultDatabase: string,
  meta: MetaState,
): string | null {
  if (needed.kind === 'admin') return 'admin privilege'
  const database = needed.database || defaultDatabase || (needed.fallback ?? '')
  if (mayUse(user, needed.privilege, database, meta)) return null
  return hasCopies(meta, database) ? 'admin privilege' : `${needed.privilege} on ${database}`
}

function forbidden(reason: string): HyperbyteError {
  return new HyperbyteError('forbidden', `error authorizing query: ${reason}`)
}
