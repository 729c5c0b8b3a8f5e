/** The one pure function that makes the next metadata from a command. */

import { withEntry, withoutEntry } from '../domain/collections/layered-map.ts'
import { HyperbyteError } from '../domain/errors.ts'
import type { Privilege } from '../influxql/ast.ts'
import { withNote } from './backup-note.ts'
import { refuseTakenNames, withBucketCommand } from './buckets/bucket-changes.ts'
import { nextClickHouseState } from './clickhouse-changes.ts'
import { withDeleteMark } from './delete-mark.ts'
import {
  AGREED_TYPES_LEVEL,
  type ContinuousQuery,
  type Database,
  FIRST_LEVEL,
  type GrantedPrivilege,
  hasAdmin,
  JWT_TOLERANCE_MS,
  KEPT_NOTES_LEVEL,
  KEPT_RUNS_LEVEL,
  type MetaCommand,
  type MetaState,
  type Subscription,
  type UserCommand,
} from './meta-state.ts'
import { withMoveCommand } from './move-mark.ts'
import type { RepairCommand } from './repair.ts'
import { repairsAfter, withRepairCommand } from './repair-changes.ts'
import { forgetRemovals, rememberRemoval, rowsForgottenBy } from './row-removals.ts'
import { requireSetupAllowed, stepsOfSetup } from './setup.ts'
import { forgetShardNumbers, numberShardGroups } from './shard-numbers.ts'
import { withHeirOf } from './task-owners.ts'
import { withTaskCommand } from './tasks.ts'
import { withTelegrafCommand } from './telegraf-configs.ts'
import {
  hasToken,
  withLoginChange,
  withoutOwner,
  withoutScopesOn,
  withResumedScopes,
  withSuspendedScopes,
  withTokenCommand,
} from './tokens.ts'
import { rememberClaims } from './type-claims.ts'
import { withPolicyChange, withViewChange } from './view-changes.ts'

/**
 * Returns the state after `command`. The caller has checked the statement by InfluxDB's rules (durations, existing names)
 * and with its error texts. When the command does not fit the state, this throws `database-not-found` or `conflict`.
 */
export function applyMetaCommand(before: MetaState, command: MetaCommand): MetaState {
  if (command.kind === 'create-repair' && before.move !== undefined)
    throw new HyperbyteError('conflict', `this server takes part in a move, with ${before.move.peer}`)
  if (command.kind === 'create-repair')
    return withDeleteMark(withRepairCommand(before, command), { database: command.repair.database, mark: null })
  if (command.kind === 'advance-repair') return withRepairCommand(before, command)
  const { repairs } = before
  const checked =
    repairs === undefined ? before : { ...before, repairs: { ...repairs, list: repairsAfter(before, command) } }
  const after = withCommand(command.kind === 'drop-database' ? withEndedScopes(checked, command) : checked, command)
  const { clickhouse } = before
  return clickhouse === undefined
    ? after
    : { ...after, clickhouse: nextClickHouseState(clickhouse, command, { before, after }) }
}

/** As `applyMetaCommand`, for the change at this index of a cluster's Raft log. */
export function applyAgreedCommand(before: MetaState, command: MetaCommand, index: number): MetaState {
  return rememberClaims(rememberRemoval(applyMetaCommand(before, command), command, index), command, index)
}

function withCommand(state: MetaState, command: Exclude<MetaCommand, RepairCommand>): MetaState {
  // A replay of an old Raft log must give the state that the other nodes have got from it.
  if ((state.level ?? AGREED_TYPES_LEVEL) >= AGREED_TYPES_LEVEL) checkNotOvertaken(state, command)
  let { databases, users, shardNumbers } = state
  const removed = rowsForgottenBy(command)
  if (shardNumbers !== undefined && removed !== null) shardNumbers = forgetShardNumbers(shardNumbers, removed)
  switch (command.kind) {
    case 'create-database':
      return withDatabase(state, command)
    case 'drop-database':
      databases = withoutEntry(databases, command.name)
      users = withoutGrantsOn(users, command.name)
      break
    case 'remove-rows':
      requireDatabase(databases, command.rows.database)
      break
    case 'renew-names':
    case 'forget-policies':
    case 'claim-partitions':
    case 'add-shards':
      break
    case 'forget-removals':
      return { ...state, ...forgetRemovals(state, command.index) }
    case 'claim-types':
    case 'release-types':
      // They need their index, see `rememberClaims`.
      return state
    case 'mark-restoring': {
      const { isRestoring: _, ...whole } = requireDatabase(databases, command.database)
      databases = withEntry(databases, whole.name, command.isRestoring ? { ...whole, isRestoring: true } : whole)
      break
    }
    case 'resume-scopes': {
      const { database: name, generation } = command
      databases = withEntry(databases, name, { ...requireDatabase(databases, name), generation })
      const tokens = state.tokens?.map((token) => withResumedScopes(token, name, generation))
      return { ...state, databases, ...(tokens && { tokens }) }
    }
    case 'set-delete-mark':
      return withDeleteMark(state, command)
    case 'keep-logins':
      return { ...state, keepsLogins: true }
    case 'note-backup':
      return { ...state, backups: withNote(state.backups ?? [], command.note, (state.level ?? 0) >= KEPT_NOTES_LEVEL) }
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
      databases = withEntry(
        databases,
        command.database,
        withViewChange(requireDatabase(databases, command.database), command),
      )
      break
    case 'create-retention-policy':
    case 'alter-retention-policy':
    case 'drop-retention-policy': {
      const before = requireDatabase(databases, command.database)
      if (command.kind === 'create-retention-policy') {
        const place = { database: before.name, retentionPolicy: command.policy.name }
        refuseTakenNames(state, place, before.retentionPolicies.length === 0)
      }
      databases = withEntry(databases, command.database, withPolicyChange(before, withChange(before, command)))
      break
    }
    case 'create-task':
    case 'change-task':
    case 'drop-task':
    case 'request-task-run':
    case 'run-task': {
      const { tasks: before = [], ...rest } = state
      const tasks = withTaskCommand(before, command, (state.level ?? KEPT_RUNS_LEVEL) >= KEPT_RUNS_LEVEL ? 100 : 10)
      return tasks.length === 0 ? rest : { tasks, ...rest }
    }
    case 'create-continuous-query':
    case 'drop-continuous-query':
    case 'run-continuous-query':
    case 'create-subscription':
    case 'drop-subscription': {
      databases = withEntry(
        databases,
        command.database,
        withChange(requireDatabase(databases, command.database), command),
      )
      break
    }
    case 'set-alias':
    case 'describe-bucket':
    case 'change-bucket':
    case 'become-version-2':
      return withBucketCommand(state, command)
    case 'create-telegraf':
    case 'replace-telegraf':
    case 'drop-telegraf': {
      const { telegrafs: before = [], ...rest } = state
      const telegrafs = withTelegrafCommand(before, command)
      return telegrafs.length === 0 ? rest : { telegrafs, ...rest }
    }
    case 'mark-move':
    case 'install-metadata':
      return withMoveCommand(state, command)
    case 'set-up':
      requireSetupAllowed(state)
      return stepsOfSetup(command).reduce(withCommand, state)
    case 'create-tokens':
    case 'change-token':
      return withTokenCommand(state, command)
    case 'revoke-token':
      return withTokenCommand(withHeirOf(state, command.name), command)
    case 'drop-user':
      return {
        ...withoutOwner(state, command.name),
        users: withUserChange(state, command),
        ...rememberDrop(state, command),
      }
    default:
      users = withUserChange(state, command)
  }
  return { ...state, databases, users, ...(shardNumbers && { shardNumbers }) }
}

function withEndedScopes(state: MetaState, command: Extract<MetaCommand, { kind: 'drop-database' }>): MetaState {
  const { name, suspendsScopes, endsScopes } = command
  if (!suspendsScopes) return endsScopes ? withoutScopesOn(state, name) : state
  const generation = state.databases.get(name)?.generation ?? 0
  const tokens = state.tokens?.map((token) => withSuspendedScopes(token, name, generation))
  return { ...state, dropCount: (state.dropCount ?? 0) + 1, ...(tokens && { tokens }) }
}

/** A policy with an alias makes the database a bucket in the same step. */
function withDatabase(state: MetaState, command: Extract<MetaCommand, { kind: 'create-database' }>): MetaState {
  const { name } = command
  const { alias, description, ...policy } = command.policy
  const place = { database: name, retentionPolicy: policy.name }
  if (state.databases.has(name)) throw new HyperbyteError('conflict', `database already exists: ${name}`)
  refuseTakenNames(state, place, true)
  const generation = state.dropCount !== undefined && { generation: state.dropCount }
  const database = { name, retentionPolicies: [policy], defaultRetentionPolicy: policy.name, ...generation }
  let next: MetaState = { ...state, databases: withEntry(state.databases, name, database) }
  if (alias) next = withBucketCommand(next, { kind: 'set-alias', alias, ...place })
  return description ? withBucketCommand(next, { kind: 'describe-bucket', description, ...place }) : next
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
            ? {
                ...command.policy,
                ...(policy.id !== undefined && { id: policy.id }),
                ...(policy.alias && { alias: policy.alias }),
                ...(policy.description && { description: policy.description }),
              }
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
  let changed = users
  for (const user of users.values()) {
    if (user.grants.has(database))
      changed = withEntry(changed, user.name, { ...user, grants: withoutEntry(user.grants, database) })
  }
  return changed
}

function rememberDrop({ droppedUsers = [] }: MetaState, { name, atMs }: Extract<UserCommand, { kind: 'drop-user' }>) {
  if (atMs === undefined) return {}
  const recent = droppedUsers.filter((drop) => drop.name !== name && drop.atMs > atMs - JWT_TOLERANCE_MS)
  return { droppedUsers: [...recent, { name, atMs }] }
}

function withUserChange(state: MetaState, command: UserCommand): Users {
  const { users, droppedUsers } = state
  if (command.kind === 'create-user') {
    if (users.has(command.name)) throw new HyperbyteError('conflict', 'user already exists')
    const { name, passwordHash, scram, isAdmin, jwtsAfterMs, isInactive, legacy } = command
    if (hasToken(state, name)) throw new HyperbyteError('conflict', `a token already has the name ${name}`)
    const droppedMs = droppedUsers?.find((drop) => drop.name === name)?.atMs ?? 0
    const dated = jwtsAfterMs !== undefined && { jwtsAfterMs: Math.max(jwtsAfterMs, droppedMs) }
    const grants = new Map(command.grants)
    for (const database of grants.keys()) requireDatabase(state.databases, database)
    const ofVersion2 = { ...(isInactive && { isInactive }), ...(legacy && { legacy }) }
    return withEntry(users, name, {
      name,
      passwordHash,
      ...(scram && { scram }),
      isAdmin,
      grants,
      ...dated,
      ...ofVersion2,
    })
  }
  const name = command.kind === 'grant' || command.kind === 'revoke' ? command.user : command.name
  const user = users.get(name)
  if (user === undefined) throw new HyperbyteError('invalid', 'user not found')
  switch (command.kind) {
    case 'drop-user':
      return withoutEntry(users, name)
    case 'set-password': {
      const { scram: _outdated, ...rest } = user
      return withEntry(users, name, {
        ...rest,
        passwordHash: command.passwordHash,
        ...(command.scram && { scram: command.scram }),
      })
    }
    case 'set-scram':
      return user.passwordHash === command.passwordHash
        ? withEntry(users, name, { ...user, scram: command.scram })
        : users
    case 'change-user': {
      const { description } = command
      return withEntry(users, name, {
        ...withLoginChange(user, command),
        ...(description !== undefined && { legacy: { description } }),
      })
    }
    case 'set-admin':
      return withEntry(users, name, { ...user, isAdmin: command.isAdmin })
    case 'grant':
      return withEntry(users, name, { ...user, grants: withEntry(user.grants, command.database, command.privilege) })
    case 'revoke': {
      const privilege = withoutPrivilege(user.grants.get(command.database) ?? 'NO PRIVILEGES', command.privilege)
      return withEntry(users, name, { ...user, grants: withEntry(user.grants, command.database, privilege) })
    }
  }
}

function withoutPrivilege(held: GrantedPrivilege, revoked: Privilege): GrantedPrivilege {
  if (revoked === 'ALL PRIVILEGES' || held === revoked) return 'NO PRIVILEGES'
  if (held === 'ALL PRIVILEGES') return revoked === 'READ' ? 'WRITE' : 'READ'
  return held
}
