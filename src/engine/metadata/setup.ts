/** The setup of InfluxDB 2.x, and the other metadata for its clients that earlier versions of this program cannot serve. */

import { HyperbyteError } from '../domain/errors.js'
import type { MetaCommand, MetaState, Scope, SetUp, Token } from './meta-state.js'

const WIDE_SCOPES: readonly Scope[] = ['read-all', 'write-all', 'admin']

/** `droppedUsers` always keeps the newest drop, so dropping all users does not allow the setup again. */
export function isSetupAllowed({ users, droppedUsers, tokens, databases, hasHadAliases }: MetaState): boolean {
  return users.size + databases.size === 0 && !droppedUsers && !tokens && !hasHadAliases
}

/** Throws `conflict` with InfluxDB's text. */
export function requireSetupAllowed(meta: MetaState): void {
  if (!isSetupAllowed(meta)) throw new HyperbyteError('conflict', 'onboarding has already been completed')
}

export function stepsOfSetup({ name, policy, alias, admin, token }: SetUp) {
  return [
    { kind: 'create-user', isAdmin: true, ...admin },
    { kind: 'create-tokens', tokens: [token] },
    { kind: 'create-database', name, policy },
    { kind: 'set-alias', database: name, retentionPolicy: policy.name, alias },
  ] as const satisfies MetaCommand[]
}

export function needsAliasesLevel(command: MetaCommand): boolean {
  if (command.kind === 'create-tokens') return command.tokens.some(isForVersion2)
  return command.kind === 'set-alias' || command.kind === 'set-up'
}

/** Whether the directory needs the feature `influxdb-2`. Short tokens only arrive together with aliases. */
export function servesVersion2({ hasHadAliases, tokens = [] }: MetaState): boolean {
  return hasHadAliases === true || tokens.some(isForVersion2)
}

function isForVersion2({ scopes, isWithoutTasks }: Token): boolean {
  return isWithoutTasks ?? scopes.some((scope) => WIDE_SCOPES.includes(scope))
}
