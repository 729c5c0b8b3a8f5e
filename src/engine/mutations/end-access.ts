/** Plans how access ends with a user or a database. The commands in older Raft logs keep their meaning. */

import type { MetaCommand, MetaState } from '../metadata/meta-state.js'

/** The commands that must precede the drop of a user. */
export function planRevocations({ tokens = [] }: MetaState, user: string): MetaCommand[] {
  return tokens.filter((token) => token.user === user).map(({ name }) => ({ kind: 'revoke-token', name }))
}

/** Lets the drop of a database end the scopes of tokens. */
export function withEndedScopes({ tokens }: MetaState, name: string): MetaCommand {
  const command = { kind: 'drop-database', name } as const
  return tokens === undefined ? command : { endsScopes: true, ...command }
}
