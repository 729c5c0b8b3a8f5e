/**
 * The metadata: users, tokens, and databases with their policies, continuous queries, views and subscriptions. The state is
 * immutable, and apply-meta-command.ts makes the next one. A command contains everything that its result depends on, so that all nodes
 * that apply it get the same state.
 */

import type { PastRestore } from '../domain/past-restore.ts'
import type { Privilege } from '../influxql/ast.ts'
import type { BackupNote } from './backup-note.ts'
import type { BucketAlias, BucketCommand, VersionState } from './buckets/bucket-state.ts'
import type { TypeClaim } from './claim-index.ts'
import type { ClickHouseCommand, ClickHouseState } from './clickhouse-state.ts'
import type {
  ClaimCommand,
  ForgetRemovals,
  NumberShardGroups,
  RemovalBounds,
  RowRemoval,
  ShardNumbers,
} from './cluster-state.ts'
import type { ContinuousRun } from './continuous-run.ts'
import type { MaterializedView, ViewCommand } from './materialized-view.ts'
import type { RemovedRows } from './removed-rows.ts'
import type { RepairCommand, RepairList } from './repair.ts'
import type { AllowedTag } from './series/allowed-tag.ts'
import type { ShardDurations } from './shard-durations.ts'
import type { Task, TaskCommand } from './tasks.ts'
import type { TelegrafCommand, TelegrafConfig } from './telegraf-configs.ts'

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
  readonly alias?: BucketAlias
  /** It is no bucket itself, and belongs to the buckets of its database. An alias overrides this. */
  readonly isInBucket?: true
  /** The description of its bucket. */
  readonly description?: string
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
  /** Repairs have made this database for their copies. */
  readonly hasCopies?: true
  /** A restore has created it, and has not finished. See state/state-gate.ts. */
  readonly isRestoring?: true
  /** Tells it from earlier and later databases of its name: the `dropCount` at its creation. A restore brings it back. Absent: 0. */
  readonly generation?: number
  /** See delete-mark.ts. */
  readonly deleteMark?: string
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
  /** In a cluster, and after a move. Absent: it never ran. */
  readonly run?: ContinuousRun
}

/** A user's privilege on one database, as SHOW GRANTS prints it. A revoked grant stays in the list as `NO PRIVILEGES`. */
export type GrantedPrivilege = Privilege | 'NO PRIVILEGES'

export interface User {
  readonly name: string
  /** As made by `hashPassword`, or a bcrypt hash; never the password. */
  readonly passwordHash: string
  /** The SCRAM verifier of the same password, as made by `makeScramVerifier`. Absent: the user cannot log in over the PostgreSQL protocol yet. */
  readonly scram?: string
  readonly isAdmin: boolean
  /** By database. */
  readonly grants: ReadonlyMap<string, GrantedPrivilege>
  /** A JWT that was issued up to this time was meant for an earlier user of this name. Absent: an earlier version created the user. */
  readonly jwtsAfterMs?: number
  /** Neither the user nor the user's tokens can log in. */
  readonly isInactive?: true
  /** Part of the key of the console's cookies. Absent: 0. */
  readonly logoutCount?: number
  /** It was made as a login for clients of 1.x, which InfluxDB 2.x does not list among its users. */
  readonly legacy?: { readonly description: string }
}

export type TokenScope =
  | `${'append' | 'read' | 'write'}:${string}`
  /** For the series with the token's `tag`. Code that does not know tags matches neither, and so refuses the token. */
  | `tag_${'append' | 'read'}:${string}`
  | `${'read' | 'write'}-bucket:${string}`
  | 'read-all'
  | 'write-all'
  | 'admin'
  | 'monitor'
  | 'backup'

export interface Suspension {
  readonly database: string
  readonly generation: number
  readonly scopes: readonly TokenScope[]
}

export interface Token {
  readonly name: string
  /** In base64. */
  readonly sha256: string
  /** Only `append` outlives its database, so that collectors work again after a restore. */
  readonly scopes: readonly TokenScope[]
  /** The other scopes on dropped databases. */
  readonly suspended?: readonly Suspension[]
  /** A token with a tag has only `tag_` scopes, and no permissions. The tag never changes. */
  readonly tag?: AllowedTag
  readonly createdMs: number
  /** Absent: it never expires. */
  readonly expiresMs?: number
  /** It comes from InfluxDB 2.x, where it could write points but not create tasks. */
  readonly isWithoutTasks?: true
  readonly isInactive?: true
  readonly description?: string
  /** Part of the key of the console's cookies. Absent: 0. */
  readonly logoutCount?: number
  /** The name of the user to whom it belongs. That gives it no right. */
  readonly user?: string
  /** Its permissions of InfluxDB 2.x on other things than buckets, such as `read:dashboards` or `write:tasks/ID`. */
  readonly permissions?: readonly string[]
}

export interface MetaState extends VersionState {
  /** By name. */
  readonly databases: ReadonlyMap<string, Database>
  /** By name, in order of creation, as SHOW USERS lists them. */
  readonly users: ReadonlyMap<string, User>
  /** The newest DROP USER, and those within `JWT_TOLERANCE_MS` before it. */
  readonly droppedUsers?: readonly { readonly name: string; readonly atMs: number }[]
  /** In order of creation; absent: none. */
  readonly tokens?: readonly Token[]
  /** A server has run with authentication. */
  readonly keepsLogins?: true
  /** How many drops of databases have suspended scopes, or would have. Absent: 0. */
  readonly dropCount?: number
  /** A policy has, or once had, an alias. Without this, no lookup searches for one. */
  readonly hasHadAliases?: true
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
  /** Absent: there never was one. */
  readonly repairs?: RepairList
  /** In order of creation; absent: none. */
  readonly tasks?: readonly Task[]
  /** Absent: none. */
  readonly telegrafs?: readonly TelegrafConfig[]
  /** Present while the server is the source or the target of a move. */
  readonly move?: MoveMark
}

/** See move-mark.ts. */
export type MovePhase = 'paused' | 'retired' | 'filling' | 'installed'

export interface MoveMark {
  /** Random. The state directory of the command has it too. */
  readonly id: string
  readonly phase: MovePhase
  /** The address of the other server, for messages. */
  readonly peer: string
}

export type MoveCommand =
  /** Null removes the mark of this move. */
  | { readonly kind: 'mark-move'; readonly id: string; readonly mark: MoveMark | null }
  /** Replaces all metadata but the server's own. The policies must exist already. */
  | { readonly kind: 'install-metadata'; readonly id: string; readonly meta: MetaState }

/** The level of a cluster before its first `raise-level`. */
export const FIRST_LEVEL = 3
/** From this level on, the second of two equal changes is refused. A Raft log may still have changes from before. */
export const AGREED_TYPES_LEVEL = 5
/** From this level on, the last backup note of each repository stays. A Raft log may still have notes from before. */
export const KEPT_NOTES_LEVEL = 11
/** From this level on, a task keeps 100 runs instead of 10. A Raft log may still have runs from before. */
export const KEPT_RUNS_LEVEL = 11
/** From this level on, all nodes know the lease of a move, suspended scopes, delete marks, and `keep-logins`. */
export const GATES_LEVEL = 12

/** A JWT may be this much older than its user, because another machine's clock dates it. */
export const JWT_TOLERANCE_MS = 300_000

export const EMPTY_META_STATE: MetaState = { databases: new Map(), users: new Map() }

export function unfinishedRestoresIn({ databases }: MetaState): string[] {
  return [...databases.values()].flatMap(({ name, isRestoring }) => (isRestoring ? name : []))
}

/** Each request asks, and the admin may be the last of many users. */
const withAdmin = new WeakSet<MetaState['users']>()

/** Whether an admin user exists. */
export function hasAdmin({ users }: MetaState): boolean {
  if (withAdmin.has(users)) return true
  for (const { isAdmin } of users.values()) {
    if (!isAdmin) continue
    withAdmin.add(users)
    return true
  }
  return false
}

export type MetaCommand = Change & {
  /** In a cluster, of a command that removes rows. */
  readonly bounds?: RemovalBounds
  /** In a cluster. A restore sees from it whether a node has got the command late. */
  readonly proposedNs?: bigint
}

type Change =
  | { readonly kind: 'create-database'; readonly name: string; readonly policy: RetentionPolicy }
  /** With `suspendsScopes`, the tokens lose their rights to read and to delete. `endsScopes` is its form in the logs of 0.9.0, which no restore undoes. */
  | {
      readonly kind: 'drop-database'
      readonly name: string
      readonly suspendsScopes?: true
      readonly endsScopes?: true
    }
  /** A restore has brought back this generation of the database. */
  | { readonly kind: 'resume-scopes'; readonly database: string; readonly generation: number }
  | { readonly kind: 'keep-logins' }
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
  /** Only in a cluster: a single node removes rows without a change of metadata. `repair`: the attempt that must hold the slice. */
  | {
      readonly kind: 'remove-rows'
      readonly rows: RemovedRows
      readonly repair?: { readonly id: number; readonly runId: string }
    }
  | ForgetRemovals
  | ClaimCommand
  | ClickHouseCommand
  | NumberShardGroups
  | SetDeleteMark
  | { readonly kind: 'mark-restoring'; readonly database: string; readonly isRestoring: boolean }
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
  | TaskCommand
  | TelegrafCommand
  | RepairCommand
  | BucketCommand
  | MoveCommand
  | SetUp
  | TokenCommand
  | UserCommand

/** See delete-mark.ts. */
export interface SetDeleteMark {
  readonly kind: 'set-delete-mark'
  readonly database: string
  /** Null removes the mark. A new mark does not replace a present one. */
  readonly mark: string | null
}

/** Creates the first admin, token and database at once. `name` is that of the database. */
export interface SetUp {
  readonly kind: 'set-up'
  readonly name: string
  readonly policy: RetentionPolicy
  readonly alias: BucketAlias
  /** Makes it a server of version 2. Absent in the logs of 0.7.0. */
  readonly organization?: string
  readonly admin: Pick<User, 'name' | 'passwordHash' | 'scram' | 'jwtsAfterMs'>
  readonly token: Token
}

export type TokenCommand =
  | { readonly kind: 'create-tokens'; readonly tokens: readonly Token[] }
  | { readonly kind: 'revoke-token'; readonly name: string }
  | ({ readonly kind: 'change-token' } & LoginChange)

/** An absent property stays as it is. */
export interface LoginChange {
  readonly name: string
  readonly isInactive?: boolean | undefined
  readonly description?: string | undefined
  /** Ends all cookies of the login. */
  readonly isLoggedOut?: true
}

export type UserCommand =
  | {
      readonly kind: 'create-user'
      readonly name: string
      readonly passwordHash: string
      readonly scram?: string
      readonly isAdmin: boolean
      /** A client without a login has sent it. That is allowed only while there is no admin. */
      readonly isFirstAdmin?: true
      readonly jwtsAfterMs?: number
      readonly grants?: readonly (readonly [database: string, Privilege])[]
      readonly isInactive?: true
      readonly legacy?: User['legacy']
    }
  | ({ readonly kind: 'change-user' } & LoginChange)
  | { readonly kind: 'drop-user'; readonly name: string; readonly atMs?: number }
  | { readonly kind: 'set-password'; readonly name: string; readonly passwordHash: string; readonly scram?: string }
  /** Does nothing when the user has got another password than that of `passwordHash` meanwhile. */
  | { readonly kind: 'set-scram'; readonly name: string; readonly passwordHash: string; readonly scram: string }
  | { readonly kind: 'set-admin'; readonly name: string; readonly isAdmin: boolean }
  /** Replaces the user's privilege on this database. */
  | { readonly kind: 'grant'; readonly user: string; readonly database: string; readonly privilege: Privilege }
  /** Removes `privilege` from the user's privilege. Removing READ from ALL PRIVILEGES leaves WRITE. */
  | { readonly kind: 'revoke'; readonly user: string; readonly database: string; readonly privilege: Privilege }
