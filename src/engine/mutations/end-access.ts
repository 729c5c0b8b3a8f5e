/** Plans how access ends with a user, a database or a logout. The commands in older Raft logs keep their meaning. */

import { HyperbyteError } from '../domain/errors.js'
import {
  ENDED_ACCESS_LEVEL,
  FIRST_LEVEL,
  type MetaCommand,
  type MetaState,
  TAG_TOKENS_LEVEL,
} from '../metadata/meta-state.js'
import { hasScopeOn } from '../metadata/tokens.js'

interface AccessState {
  readonly meta: MetaState
  /** Only a node of a cluster has an agreement. */
  readonly options: { readonly agreement?: unknown }
}

const NAMED_COUNT_MAX = 10
const UNTIL_UPGRADE = 'until all nodes of the cluster are upgraded'

/** The commands that must precede the drop of a user. */
export function planRevocations({ tokens = [] }: MetaState, user: string): MetaCommand[] {
  return tokens.filter((token) => token.user === user).map(({ name }) => ({ kind: 'revoke-token', name }))
}

/** Lets the drop of a database end the scopes of tokens. Throws `unsupported` when an older node would keep them. */
export function withEndedScopes(state: AccessState, name: string): MetaCommand {
  const command = { kind: 'drop-database', name } as const
  const { tokens } = state.meta
  if (tokens === undefined) return command
  if (isKnownToAll(state)) return { endsScopes: true, ...command }
  const names = tokens.filter((token) => hasScopeOn(token, name)).map((token) => token.name)
  if (names.length === 0) return command
  throw new HyperbyteError(
    'unsupported',
    `${UNTIL_UPGRADE}, first revoke the tokens that may read or write ${name}: ${names.slice(0, NAMED_COUNT_MAX).join(', ')}`,
  )
}

/** Throws `unsupported` when an older node would still accept the cookie. */
export function checkLogout(state: AccessState): void {
  if (isKnownToAll(state)) return
  throw new HyperbyteError(
    'unsupported',
    `${UNTIL_UPGRADE}, a copy of the cookie stays valid; to end it, change the password or revoke the token`,
  )
}

/** Throws `unsupported` when an older node would refuse the token, and would not end its scopes with their database. */
export function checkTagTokens(state: AccessState): void {
  if (!isKnownToAll(state, TAG_TOKENS_LEVEL))
    throw new HyperbyteError('unsupported', `${UNTIL_UPGRADE}, a token cannot have a tag`)
}

function isKnownToAll({ meta, options }: AccessState, level = ENDED_ACCESS_LEVEL): boolean {
  return options.agreement === undefined || (meta.level ?? FIRST_LEVEL) >= level
}
