/** The documents of `/api/v1/tokens`. Times are RFC 3339. */

export const TOKENS_PATH = '/api/v1/tokens'
/** Of one order. */
export const NAME_COUNT_MAX = 1000

export interface TokenOrder {
  readonly names: readonly string[]
  readonly scopes: readonly string[]
  /** The scope `write` then does not allow creating tasks. */
  readonly without_tasks?: boolean | undefined
  readonly expires_in_s?: number | undefined
  /** Absent: each token gets a random one. */
  readonly value?: string | undefined
  /** Instead of values: the SHA-256 of each, in base64, from another server. */
  readonly hashes?: readonly string[]
}

export interface TokenDocument {
  readonly name: string
  readonly scopes: readonly string[]
  /** Databases of the scopes that do not exist. */
  readonly missing_databases: readonly string[]
  readonly created: string
  readonly expires: string | null
  readonly is_expired: boolean
}

export interface CreatedTokens {
  /** `value` is null when the order had one, or hashes. */
  readonly tokens: readonly (TokenDocument & { readonly value: string | null })[]
  /** Absent when no server runs. */
  readonly is_auth_enabled?: boolean
}

/** The tokens of a server, or of a data directory. */
export interface TokenAdmin {
  list(): Promise<{ readonly tokens: readonly TokenDocument[] } & Pick<CreatedTokens, 'is_auth_enabled'>>
  create(order: TokenOrder): Promise<CreatedTokens>
  /** Null when there is no such token. */
  revoke(name: string): Promise<{ readonly unconfirmed_nodes: readonly number[] } | null>
}
