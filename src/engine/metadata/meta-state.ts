/**
 * The metadata: users, and databases with their policies, continuous queries, views and subscriptions. The state is
 * immutable, and one pure function makes the next state. A command contains everything that its result depends on, so that all nodes
 * that apply it get the same state.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { PastRestore } from '../domain/past-restore.js'
import type { Privilege } from '../influxql/ast.js'
import { type BackupNote, withNote } from './backup-note.js'
import { type ClickHouseCommand, type ClickHouseState, nextClickHouseState } from './clickhouse-state.js'
import type { ContinuousRun } from './continuous-run.js'
import { type MaterializedView, type ViewCommand, withPolicyChange, withViewChange } from './materialized-view.js'
import {
  type ForgetRemovals,
  forgetRemovals,
  type RemovalBounds,
  type RemovedRows,
  type RowRemoval,
  rowsForgottenBy,
} from './row-removals.js'
import type { ShardDurations } from './shard-durations.js'
import { forgetShardNumbers, type NumberShardGroups, numberShardGroups, type ShardNumbers } from './shard-numbers.js'
import type { ClaimCommand, TypeClaim } from './type-claims.js'

export interface RetentionPolicy extends ShardDurations {
  readonly name: string
  /** Only with ClickHouse. It is random, so that a dropped name that comes back has no rows. */
  readonly id?: bigint
  /** 0 = keep points forever. */
  readonly durationNs: bigint
  readonly replication: number
  /** A write refuses points that are further in the future, or in the past, than these limits. Absent: no limit. */
  readonly futureLimitNs?: bigint
  readonly pastLimitNs?: bigint
}

export interface Database {
  readonly name: string
  /** In order of creation, as SHOW RETENTION POLICIES lists them. */
  readonly retentionPolicies: readonly RetentionPolicy[]
  /** The policy may have been dropped. As in InfluxDB the name stays, and a new policy of that name is the default again. */
  readonly defaultRetentionPolicy: string
  /** In order of creation. Absent: none, as in a state from an older version. */
  readonly continuousQueries?: readonly ContinuousQuery[]
  /** In order of creation; absent: none. */
  readonly subscriptions?: readonly Subscription[]
  /** In order of creation; absent: none. */
  readonly views?: readonly MaterializedView[]
}

/** The server sends the new points of a policy to these destinations. */
export interface Subscription {
  readonly retentionPolicy: string
  /** Unique within the policy. */
  readonly name: string
  /** ALL: each point goes to every destination. ANY: to one of them, in turn. */
  readonly mode: 'ALL' | 'ANY'
  /** `http://…`, `https://…`, `udp://…`, each with a port. */
  readonly destinations: readonly string[]
}

export interface ContinuousQuery {
  readonly name: string
  /** The whole CREATE statement in canonical form, as SHOW CONTINUOUS QUERIES prints it. */
  readonly text: string
  /** Only in a cluster. Absent: it never ran. */
  readonly run?: ContinuousRun
}

/** A user's privilege on one database, as SHOW GRANTS prints it. A revoked grant stays in the list as `NO PRIVILEGES`. */
export type GrantedPrivilege = Privilege | 'NO PRIVILEGES'

export interface User {
  readonly name: string
  /** As made by `hashPassword`, or a bcrypt hash; never the password. */
  readonly passwordHash: string
  /** Of the same password, as made by `makeScramVerifier`. Absent: the user cannot log in over the PostgreSQL protocol yet. */
  readonly scram?: string
  readonly isAdmin: boolean
  /** By database. */
  readonly grants: ReadonlyMap<string, GrantedPrivilege>
}

export interface MetaState {
  /** By name. */
  readonly databases: ReadonlyMap<string, Database>
  /** By name, in order of creation, as SHOW USERS lists them. */
  readonly users: ReadonlyMap<string, User>
  /** Only in a cluster, ascending. */
  readonly removals?: readonly RowRemoval[]
  /** Removals up to this index are no longer in `removals`, so no record comes in whose writer did not know of them. */
  readonly forgottenIndex?: number
  /** Only in a cluster, see type-claims.ts. */
  readonly typeClaims?: readonly TypeClaim[]
  /** Only in a cluster, and in what was restored from one. Absent: there are none yet. */
  readonly shardNumbers?: ShardNumbers
  /** As `shardNumbers`. Newest first. */
  readonly backups?: readonly BackupNote[]
  /** Only in a cluster: a version of its protocol that all nodes speak. Absent: `FIRST_LEVEL`. */
  readonly level?: number
  /** As `shardNumbers`. Identifies the database of all nodes, in place of what each directory has of its own. */
  readonly instance?: string
  /** Oldest first. Absent: the database was never restored into a directory. */
  readonly restores?: readonly PastRestore[]
  /** Present when the rows are in ClickHouse. */
  readonly clickhouse?: ClickHouseState
}

/** Nodes that speak only this version do not know the command `raise-level`. */
export const FIRST_LEVEL = 3
/** From this level on, nodes claim field types, removals have bounds, and the second of two equal changes is refused. */
export const AGREED_TYPES_LEVEL = 5
/** From this level on, nodes know `User.scram`. */
export const SCRAM_LEVEL = 5
/** From this level on, nodes can check a password against a bcrypt hash. */
export const BCRYPT_LEVEL = 5
/** From this level on, nodes know materialized views. */
export const VIEWS_LEVEL = 5
/** From this level on, nodes can read a continuous query with months or years. */
export const CALENDAR_LEVEL = 5
/** From this level on, nodes know the lists `deleted` and `kept` of a view. */
export const KEPT_ROWS_LEVEL = 6
/** From this level on, nodes can drop the types of one measurement in some shard groups. */
export const FREED_TYPES_LEVEL = 6
/** From this level on, no node can go back to a version whose WAL is in LevelDB, and has its points as columns. */
export const SEGMENTS_LEVEL = 6

export const EMPTY_META_STATE: MetaState = { databases: new Map(), users: new Map() }

/** Whether an admin user exists. Until then, clients can only create the first admin. */
export function hasAdmin(state: MetaState): boolean {
  for (const user of state.users.values()) if (user.isAdmin) return true
  return false
}

/** `bounds`: in a cluster, of a command that removes rows. */
export type MetaCommand = Change & { readonly bounds?: RemovalBounds }

type Change =
  | { readonly kind: 'create-database'; readonly name: string; readonly policy: RetentionPolicy }
  | { readonly kind: 'drop-database'; readonly name: string }
  | {
      readonly kind: 'create-retention-policy'
      readonly database: string
      readonly policy: RetentionPolicy
      readonly isDefault: boolean
    }
  | {
      readonly kind: 'alter-retention-policy'
      readonly database: string
      readonly policy: RetentionPolicy
      readonly isDefault: boolean
    }
  | { readonly kind: 'drop-retention-policy'; readonly database: string; readonly name: string }
  /** Only in a cluster: a single node removes rows without a change of metadata. */
  | { readonly kind: 'remove-rows'; readonly rows: RemovedRows }
  | ForgetRemovals
  | ClaimCommand
  | ClickHouseCommand
  | NumberShardGroups
  | { readonly kind: 'note-backup'; readonly note: BackupNote }
  /** `instance` identifies the database, unless the state has one already. */
  | { readonly kind: 'raise-level'; readonly level: number; readonly instance: string }
  | {
      readonly kind: 'create-continuous-query'
      readonly database: string
      readonly query: ContinuousQuery
    }
  | { readonly kind: 'drop-continuous-query'; readonly database: string; readonly name: string }
  | { readonly kind: 'run-continuous-query'; readonly database: string; readonly run: ContinuousRun }
  | { readonly kind: 'create-subscription'; readonly database: string; readonly subscription: Subscription }
  | {
      readonly kind: 'drop-subscription'
      readonly database: string
      readonly retentionPolicy: string
      readonly name: string
    }
  | ViewCommand
  | UserCommand

export type UserCommand =
  | {
      readonly kind: 'create-user'
      readonly name: string
      readonly passwordHash: string
      readonly scram?: string
      readonly isAdmin: boolean
      /** A client without a login has sent it. That is allowed only while there is no admin. */
      readonly isFirstAdmin?: true
    }
  | { readonly kind: 'drop-user'; readonly name: string }
  | { readonly kind: 'set-password'; readonly name: string; readonly passwordHash: string; readonly scram?: string }
  /** Does nothing when the user has got another password than that of `passwordHash` meanwhile. */
  | { readonly kind: 'set-scram'; readonly name: string; readonly passwordHash: string; readonly scram: string }
  | { readonly kind: 'set-admin'; readonly name: string; readonly isAdmin: boolean }
  /** Replaces the user's privilege on this database. */
  | { readonly kind: 'grant'; readonly user: string; readonly database: string; readonly privilege: Privilege }
  /** Removes `privilege` from the user's privilege. Removing READ from ALL PRIVILEGES leaves WRITE. */
  | { readonly kind: 'revoke'; readonly user: string; readonly database: string; readonly privilege: Privilege }

/**
 * Returns the state after `command`. The caller has checked the statement by InfluxDB's rules (durations, existing names)
 * and with its error texts. When the command does not fit the state, this throws `database-not-found` or `conflict`.
 */
export function applyMetaCommand(before: MetaState, command: MetaCommand): MetaState {
  const after = withCommand(before, command)
  const { clickhouse } = before
  return clickhouse === undefined
    ? after
    : { ...after, clickhouse: nextClickHouseState(clickhouse, command, { before, after }) }
}

function withCommand(state: MetaState, command: MetaCommand): MetaState {
  // All nodes must get the same state, so older ones among them rule out the check.
  if ((state.level ?? AGREED_TYPES_LEVEL) >= AGREED_TYPES_LEVEL) checkNotOvertaken(state, command)
  const databases = new Map(state.databases)
  let users = state.users
  let shardNumbers = state.shardNumbers
  const removed = rowsForgottenBy(command)
  if (shardNumbers !== undefined && removed !== null) shardNumbers = forgetShardNumbers(shardNumbers, removed)
  switch (command.kind) {
    case 'create-database':
      if (databases.has(command.name)) throw new HyperbyteError('conflict', `database already exists: ${command.name}`)
      databases.set(command.name, {
        name: command.name,
        retentionPolicies: [command.policy],
        defaultRetentionPolicy: command.policy.name,
      })
      break
    case 'drop-database':
      databases.delete(command.name)
      users = withoutGrantsOn(users, command.name)
      break
    case 'remove-rows':
      requireDatabase(databases, command.rows.database)
      break
    case 'renew-names':
    case 'forget-policies':
      break
    case 'forget-removals':
      return { ...state, ...forgetRemovals(state, command.index) }
    case 'claim-types':
    case 'release-types':
      // They need their index, see `rememberClaims`.
      return state
    case 'note-backup':
      return { ...state, backups: withNote(state.backups ?? [], command.note) }
    case 'raise-level': {
      const { level = FIRST_LEVEL, instance = command.instance } = state
      return { ...state, level: Math.max(level, command.level), instance }
    }
    case 'number-shard-groups':
      shardNumbers = numberShardGroups(shardNumbers, command)
      break
    case 'create-view':
    case 'drop-view':
    case 'advance-view':
      databases.set(command.database, withViewChange(requireDatabase(databases, command.database), command))
      break
    case 'create-retention-policy':
    case 'alter-retention-policy':
    case 'drop-retention-policy': {
      const before = requireDatabase(databases, command.database)
      databases.set(command.database, withPolicyChange(before, withChange(before, command)))
      break
    }
    case 'create-continuous-query':
    case 'drop-continuous-query':
    case 'run-continuous-query':
    case 'create-subscription':
    case 'drop-subscription': {
      databases.set(command.database, withChange(requireDatabase(databases, command.database), command))
      break
    }
    default:
      users = withUserChange(users, command)
  }
  return { ...state, databases, users, ...(shardNumbers && { shardNumbers }) }
}

/** Two clients may plan the same change at the same time. The second one gets `conflict`, and plans again. */
function checkNotOvertaken(state: MetaState, command: MetaCommand): void {
  if (command.kind === 'create-user' && command.isFirstAdmin && hasAdmin(state)) {
    throw new HyperbyteError('conflict', 'another client has created the first admin: log in to create users')
  }
  const database = 'database' in command ? state.databases.get(command.database) : undefined
  if (database === undefined) return
  const { retentionPolicies, continuousQueries = [], subscriptions = [] } = database
  const refuseTwin = (what: string, hasTwin: boolean): void => {
    if (hasTwin) throw new HyperbyteError('conflict', `${what} already exists`)
  }
  if (command.kind === 'create-retention-policy') {
    refuseTwin(
      'retention policy',
      retentionPolicies.some(({ name }) => name === command.policy.name),
    )
  } else if (command.kind === 'create-continuous-query') {
    refuseTwin(
      'continuous query',
      continuousQueries.some(({ name }) => name === command.query.name),
    )
  } else if (command.kind === 'create-subscription') {
    const { name, retentionPolicy } = command.subscription
    refuseTwin(
      'subscription',
      subscriptions.some((each) => each.name === name && each.retentionPolicy === retentionPolicy),
    )
  }
}

export function requireDatabase(databases: ReadonlyMap<string, Database>, name: string): Database {
  const database = databases.get(name)
  if (database === undefined) throw new HyperbyteError('database-not-found', `database not found: ${name}`)
  return database
}

type DatabaseCommand = Extract<
  MetaCommand,
  { kind: `${string}-retention-policy` | `${string}-continuous-query` | `${string}-subscription` }
>

function withChange(database: Database, command: DatabaseCommand): Database {
  const policies = database.retentionPolicies
  const queries = database.continuousQueries ?? []
  const subscriptions = database.subscriptions ?? []
  switch (command.kind) {
    case 'create-retention-policy':
      return {
        ...database,
        retentionPolicies: [...policies, command.policy],
        defaultRetentionPolicy: command.isDefault ? command.policy.name : database.defaultRetentionPolicy,
      }
    case 'alter-retention-policy':
      return {
        ...database,
        retentionPolicies: policies.map((policy) =>
          policy.name === command.policy.name
            ? { ...command.policy, ...(policy.id !== undefined && { id: policy.id }) }
            : policy,
        ),
        defaultRetentionPolicy: command.isDefault ? command.policy.name : database.defaultRetentionPolicy,
      }
    case 'drop-retention-policy':
      return {
        ...database,
        retentionPolicies: policies.filter((policy) => policy.name !== command.name),
        subscriptions: subscriptions.filter(({ retentionPolicy }) => retentionPolicy !== command.name),
      }
    case 'create-continuous-query':
      return { ...database, continuousQueries: [...queries, command.query] }
    case 'drop-continuous-query':
      return { ...database, continuousQueries: queries.filter(({ name }) => name !== command.name) }
    case 'run-continuous-query': {
      const { run } = command
      const isMeant = ({ name, text }: ContinuousQuery): boolean => name === run.name && text === run.text
      return { ...database, continuousQueries: queries.map((query) => (isMeant(query) ? { ...query, run } : query)) }
    }
    case 'create-subscription':
      return { ...database, subscriptions: [...subscriptions, command.subscription] }
    case 'drop-subscription': {
      const { retentionPolicy, name } = command
      const isKept = (one: Subscription): boolean => one.retentionPolicy !== retentionPolicy || one.name !== name
      return { ...database, subscriptions: subscriptions.filter(isKept) }
    }
  }
}

type Users = MetaState['users']

function withoutGrantsOn(users: Users, database: string): Users {
  const changed = new Map(users)
  for (const user of users.values()) {
    if (!user.grants.has(database)) continue
    const grants = new Map(user.grants)
    grants.delete(database)
    changed.set(user.name, { ...user, grants })
  }
  return changed
}

function withUserChange(users: Users, command: UserCommand): Users {
  const changed = new Map(users)
  if (command.kind === 'create-user') {
    if (users.has(command.name)) throw new HyperbyteError('conflict', 'user already exists')
    const { name, passwordHash, scram, isAdmin } = command
    return changed.set(name, { name, passwordHash, ...(scram && { scram }), isAdmin, grants: new Map() })
  }
  const name = command.kind === 'grant' || command.kind === 'revoke' ? command.user : command.name
  const user = users.get(name)
  if (user === undefined) throw new HyperbyteError('invalid', 'user not found')
  switch (command.kind) {
    case 'drop-user':
      changed.delete(name)
      break
    case 'set-password': {
      const { scram: _outdated, ...rest } = user
      changed.set(name, { ...rest, passwordHash: command.passwordHash, ...(command.scram && { scram: command.scram }) })
      break
    }
    case 'set-scram':
      if (user.passwordHash === command.passwordHash) changed.set(name, { ...user, scram: command.scram })
      break
    case 'set-admin':
      changed.set(name, { ...user, isAdmin: command.isAdmin })
      break
    case 'grant':
      changed.set(name, { ...user, grants: new Map(user.grants).set(command.database, command.privilege) })
      break
    case 'revoke': {
      const privilege = withoutPrivilege(user.grants.get(command.database) ?? 'NO PRIVILEGES', command.privilege)
      changed.set(name, { ...user, grants: new Map(user.grants).set(command.database, privilege) })
    }
  }
  return changed
}

function withoutPrivilege(held: GrantedPrivilege, revoked: Privilege): GrantedPrivilege {
  if (revoked === 'ALL PRIVILEGES' || held === revoked) return 'NO PRIVILEGES'
  if (held === 'ALL PRIVILEGES') return revoked === 'READ' ? 'WRITE' : 'READ'
  return held
}
