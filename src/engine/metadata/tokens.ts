/**
 * Stored tokens: credentials with scopes. The metadata has only the SHA-256 of a value. A value is long and random, so it needs
 * neither a salt nor a slow hash. Users and tokens share one namespace.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { MetaState, Token, TokenCommand } from './meta-state.js'

/** Each change of the metadata stores all tokens again. */
const TOKEN_COUNT_MAX = 10_000
/** A Raft snapshot of all metadata must fit into a message of 4 MiB. */
const TOKENS_BYTES_MAX = 2 * 2 ** 20

/** Throws `conflict` or `invalid`. */
export function withTokenCommand({ tokens = [], ...state }: MetaState, command: TokenCommand): MetaState {
  if (command.kind === 'revoke-token') {
    const left = tokens.filter(({ name }) => name !== command.name)
    return left.length === 0 ? state : { ...state, tokens: left }
  }
  const all = [...tokens, ...command.tokens]
  if (all.length > TOKEN_COUNT_MAX || all.reduce((sum, token) => sum + bytesOf(token), 0) > TOKENS_BYTES_MAX) {
    const text = `there can be at most ${TOKEN_COUNT_MAX} tokens, and 2 MiB of them: revoke unused ones, or let devices share one`
    throw new HyperbyteError('invalid', text)
  }
  const names = new Set(command.tokens.map(({ name }) => name))
  const hashes = new Set(command.tokens.map(({ sha256 }) => sha256))
  for (const name of names) {
    if (state.users.has(name)) throw new HyperbyteError('conflict', `a user already has the name ${name}`)
  }
  for (const { name, sha256 } of tokens) {
    if (names.has(name)) throw new HyperbyteError('conflict', `token already exists: ${name}`)
    if (hashes.has(sha256)) throw new HyperbyteError('conflict', `the token ${name} already has this value`)
  }
  return { ...state, tokens: all }
}

/** As JSON, in which the keys, the hash and the times take 132 bytes. */
function bytesOf({ name, scopes }: Token): number {
  return scopes.reduce((sum, scope) => sum + Buffer.byteLength(scope) + 3, 132 + Buffer.byteLength(name))
}

export function hasToken({ tokens = [] }: MetaState, name: string): boolean {
  return tokens.some((token) => token.name === name)
}

const indexes = new WeakMap<readonly Token[], ReadonlyMap<string, Token>>()

export function findToken({ tokens }: MetaState, sha256: string): Token | undefined {
  if (tokens === undefined) return undefined
  if (!indexes.has(tokens)) indexes.set(tokens, new Map(tokens.map((token) => [token.sha256, token])))
  return indexes.get(tokens)!.get(sha256)
}
