/** The setup of InfluxDB 2.x, and the other metadata for its clients that earlier versions of this program cannot serve. */

import { HyperbyteError } from '../domain/errors.js'
import { hasBucketScopes } from './buckets/bucket-scopes.js'
import { isVersion2 } from './buckets/bucket-state.js'
import {
  ALIASES_LEVEL,
  type MetaCommand,
  type MetaState,
  type Scope,
  type SetUp,
  type Token,
  VERSION_2_LEVEL,
} from './meta-state.js'
import { isBeyondTasksLevel } from './tasks.js'

const WIDE_SCOPES: readonly Scope[] = ['read-all', 'write-all', 'admin']

/** `droppedUsers` always keeps the newest drop, so dropping all users does not allow the setup again. */
export function isSetupAllowed({ users, droppedUsers, tokens, databases, hasHadAliases }: MetaState): boolean {
  return users.size + databases.size === 0 && !droppedUsers && !tokens && !hasHadAliases
}

/** Throws `conflict` with InfluxDB's text. */
export function requireSetupAllowed(meta: MetaState): void {
  if (!isSetupAllowed(meta)) throw new HyperbyteError('conflict', 'onboarding has already been completed')
}

export function stepsOfSetup({ name, policy, alias, organization, admin, token }: SetUp) {
  return [
    ...(organization === undefined ? [] : [{ kind: 'become-version-2', organization } as const]),
    { kind: 'create-user', isAdmin: true, ...admin },
    { kind: 'create-tokens', tokens: [token] },
    { kind: 'create-database', name, policy },
    { kind: 'set-alias', database: name, retentionPolicy: policy.name, alias },
  ] as const satisfies MetaCommand[]
}

/** The level that a cluster needs for a command; 0 for one that has nothing to do with InfluxDB 2.x. */
export function levelOf(command: MetaCommand): number {
  switch (command.kind) {
    case 'set-up':
    case 'become-version-2':
    case 'change-bucket':
    case 'describe-bucket':
    case 'change-token':
    case 'change-user':
    case 'create-telegraf':
    case 'replace-telegraf':
    case 'drop-telegraf':
    case 'request-task-run':
      return VERSION_2_LEVEL
    case 'create-task':
      return isBeyondTasksLevel(command.definition) ? VERSION_2_LEVEL : 0
    case 'change-task':
      return isBeyondTasksLevel(command.change) ? VERSION_2_LEVEL : 0
    case 'run-task':
      return command.run.isCanceled ? VERSION_2_LEVEL : 0
    case 'create-database':
      return command.policy.alias ? VERSION_2_LEVEL : 0
    case 'create-user':
      return (command.grants ?? command.isInactive ?? command.legacy) ? VERSION_2_LEVEL : 0
    case 'set-alias':
      return command.alias.mappings ? VERSION_2_LEVEL : ALIASES_LEVEL
    case 'create-tokens':
      if (hasBucketScopes(command) || command.tokens.some(hasDetails)) return VERSION_2_LEVEL
      return command.tokens.some(isForVersion2) ? ALIASES_LEVEL : 0
    default:
      return 0
  }
}

/** Names what a command with a level is about, in the plural. */
export function subjectOf({ kind }: MetaCommand): string {
  if (kind.includes('task'))
    return 'tasks of InfluxDB 2.x, negative offsets, and changes to the script of another owner'
  return kind === 'create-tokens' ? 'these scopes' : 'buckets of InfluxDB 2.x'
}

/** Whether the directory needs the feature `version-2`. */
export function needsVersion2Feature(meta: MetaState): boolean {
  if (isVersion2(meta) || hasBucketScopes(meta) || meta.telegrafs) return true
  if (meta.tasks?.some(({ definition }) => isBeyondTasksLevel(definition))) return true
  return [...meta.users.values(), ...(meta.tokens ?? [])].some(({ isInactive }) => isInactive)
}

/** Whether the directory needs the feature `influxdb-2`. Short tokens only arrive together with aliases. */
export function servesVersion2({ hasHadAliases, tokens = [] }: MetaState): boolean {
  return hasHadAliases === true || tokens.some(isForVersion2)
}

function hasDetails({ isInactive, description, user, permissions }: Token): boolean {
  return (isInactive ?? description ?? user ?? permissions) !== undefined
}

function isForVersion2({ scopes, isWithoutTasks }: Token): boolean {
  return isWithoutTasks ?? scopes.some((scope) => WIDE_SCOPES.includes(scope))
}
