/** Lists, creates and revokes the tokens of an engine. No error message quotes a value. */

import {
  NAME_COUNT_MAX,
  pairsOf,
  type TokenAdmin,
  type TokenDocument,
  type TokenOrder,
} from '../../client/documents/token-documents.ts'
import { escapeKey, shell } from '../../engine/client.ts'
import {
  bucketOfScope,
  type Engine,
  findBucketById,
  HyperbyteError,
  heirOf,
  isSameOwner,
  loginsOf,
  type MetaState,
  reservedTagKeys,
  type Token,
  type TokenScope,
  tokenAsOwner,
} from '../../engine/index.ts'
import { type Identity, isExpired, isSuspended } from './identity.ts'
import { AUTH_CHOICES } from './kept-logins.ts'
import { checkNewToken, mayOnToken, withInheritance } from './token-rights.ts'
import { hashTokenValue, isTokenValue, makeTokenValue } from './token-value.ts'

/** A name is also a user name of Basic authentication, so it has no colon. */
const NAME = /^(?!hb_)[\p{L}\p{N}_][\p{L}\p{N}_.@-]{0,63}$/u
const SCOPE =
  /^(?:monitor|backup|admin|read-all|write-all|(?:append|read|write):[^\p{Cc}/]{1,255}|(?:read|write)-bucket:[\da-f]{16})$/u
/** An order may also have the stored form, which a copy of a token has. */
const SCOPE_WITH_TAG = /^(?:tag_)?(?:append|read):[^\p{Cc}/]{1,255}$/u
/** No series has a tag that is empty, or ends with a backslash. */
const TAG_PART = /^[^\p{Cc}\p{Cs}]+(?<!\\)$/u
const PERMISSION = /^(?:read|write):[a-zA-Z]{1,32}(?:\/[\da-f]{16})?$/
const SHA256 = /^[A-Za-z0-9+/]{43}=$/
/** An order is one entry of the Raft log, so its names times its scopes are bounded too. */
const SCOPES_CHARACTERS_MAX = 1000
/** For an order of one token that lists the values of a tag, or buckets by ID, as those of InfluxDB 2.x do. */
const LISTED_CHARACTERS_MAX = 64_000
const DESCRIPTION_LENGTH_MAX = 4096
const LIFE_S_MAX = 36_500 * 86_400

export interface TokenClient {
  readonly identity: Identity
  /** Nobody has chosen that the server checks no logins, so a new token would only seem to protect something. */
  readonly isOpenByDefault: boolean
  /** Gets a description of each change before it is made. */
  readonly onChange: (text: string) => void
}

const UNRESTRICTED_CLIENT: TokenClient = {
  identity: { kind: 'unrestricted' },
  isOpenByDefault: false,
  onChange: () => {},
}
const UNCHECKED = `this server would not check the token, because http.auth-enabled is not set; ${AUTH_CHOICES}, and restart it`

/** A token that the client may not manage counts as missing. */
export function tokenAdminOf(
  engine: Engine,
  { identity, isOpenByDefault, onChange } = UNRESTRICTED_CLIENT,
): TokenAdmin {
  const { catalog } = engine
  const managed = (action: 'read' | 'write') =>
    (catalog.meta.tokens ?? []).filter((token) => mayOnToken(identity, action, token, catalog.meta))
  return {
    list: async () => ({
      tokens: managed('read').map((token) => describe(token, catalog.meta)),
      ...(isOpenByDefault && { creation_refusal: UNCHECKED }),
    }),
    create: async (order) => {
      const fault = checkOrder(order, catalog.meta) ?? (isOpenByDefault ? UNCHECKED : null)
      if (fault !== null) throw new HyperbyteError('invalid', fault)
      const { names, expires_in_s: lifeS, value, hashes } = order
      const tag = order.tag && { key: order.tag.key, values: [...new Set(order.tag.values)] }
      const scopes = [...new Set(tag ? order.scopes.map(asTagScope) : order.scopes)] as TokenScope[]
      const createdMs = Date.now()
      const shared = withInheritance(identity, {
        scopes,
        ...(tag && { tag }),
        createdMs,
        ...(lifeS && { expiresMs: createdMs + Math.round(lifeS * 1000) }),
        ...(order.without_tasks && { isWithoutTasks: true as const }),
        ...(order.inactive && { isInactive: true as const }),
        ...(order.description !== undefined && { description: order.description }),
        ...(order.user !== undefined && catalog.meta.users.has(order.user) && { user: order.user }),
        ...(order.permissions && { permissions: order.permissions }),
      })
      const refusal = checkNewToken(identity, shared, catalog.meta)
      if (refusal !== null) throw new HyperbyteError('forbidden', refusal)
      const values = names.map(() => value ?? makeTokenValue())
      const tokens = names.map((name, i) => ({ name, sha256: hashes?.[i] ?? hashTokenValue(values[i]), ...shared }))
      const flags = [
        ...scopes.map((scope) => shell`--allow ${scope}`),
        ...(tag?.values.map((each) => shell`--tag ${`${escapeKey(tag.key)}=${escapeKey(each)}`}`) ?? []),
      ]
      onChange(`token create ${flags.join(' ')} ${names.join(' ')}`)
      await engine.applyMeta({ kind: 'create-tokens', tokens })
      return {
        tokens: tokens.map((token, i) => ({
          ...describe(token, catalog.meta),
          value: value || hashes ? null : values[i],
        })),
      }
    },
    revoke: async (name) => {
      const token = managed('write').find((each) => each.name === name)
      if (token === undefined) throw new HyperbyteError('database-not-found', 'token not found')
      const tasks = tasksOf(token, catalog.meta)
      const fates = tasks.map(
        ({ id, goes_on_as: user }) => `; task ${id} ${user === null ? 'stops' : `goes on as ${user}`}`,
      )
      onChange(`token revoke ${name}${fates.join('')}`)
      await engine.applyMeta({ kind: 'revoke-token', name })
      const { move } = catalog.meta
      return { unconfirmed_nodes: [], tasks, ...(move && { moved_to: move.peer }) }
    },
  }
}

function tasksOf(token: Token, meta: MetaState) {
  const heir = heirOf(token, meta)?.name ?? null
  return (meta.tasks ?? [])
    .filter(({ definition }) => loginsOf(definition).some((login) => isSameOwner(login, tokenAsOwner(token))))
    .map(({ id, definition: { name, owner } }) => ({
      id,
      name,
      goes_on_as: isSameOwner(owner, tokenAsOwner(token)) ? heir : null,
    }))
}

/** The order may be any JSON object. A misspelled key must not give a token that never expires. */
function checkOrder(order: TokenOrder, meta: MetaState): string | null {
  const { names, scopes, expires_in_s: lifeS, value, hashes, without_tasks: isWithoutTasks = false, ...others } = order
  const { inactive = false, description = '', user = '', permissions = [], tag, ...rest } = others
  if (Object.keys(rest).length > 0)
    return 'only the keys names, scopes, tag, expires_in_s, without_tasks, value, hashes, inactive, description, user and permissions are allowed'
  if (typeof isWithoutTasks !== 'boolean') return 'without_tasks must be true or false'
  if (typeof inactive !== 'boolean') return 'inactive must be true or false'
  if (typeof user !== 'string' || typeof description !== 'string' || description.length > DESCRIPTION_LENGTH_MAX)
    return `user and description must be strings, and a description has at most ${DESCRIPTION_LENGTH_MAX} characters`
  const hasPermissions = isListOf(PERMISSION, permissions)
  if (!hasPermissions && !isEmptyList(permissions))
    return 'each permission must be like read:telegrafs or write:tasks/ID'
  if (!isListOf(NAME, names)) {
    return 'each token needs a name of 1 to 64 letters, digits and the characters _ . @ -; it has no spaces, and does not begin with hb_ . @ or -'
  }
  if (names.length > NAME_COUNT_MAX) return `create at most ${NAME_COUNT_MAX} tokens at once`
  if (new Set(names).size < names.length) return 'a name is given twice'
  const tagFault = tag === undefined ? null : checkTag(order, meta)
  if (tagFault !== null) return tagFault
  if (tag === undefined && !isListOf(SCOPE, scopes) && !(hasPermissions && isEmptyList(scopes))) {
    return 'each scope must be append:DATABASE, read:DATABASE, write:DATABASE, read-all, write-all, monitor, backup or admin, without a retention policy'
  }
  const hasList = tag !== undefined || hasPermissions || scopes.some((scope) => bucketOfScope(scope) !== null)
  const lengthMax = names.length === 1 && hasList ? LISTED_CHARACTERS_MAX : SCOPES_CHARACTERS_MAX
  if ([...scopes, ...permissions, ...pairsOf(tag)].join().length > lengthMax)
    return `the scopes ${tag ? 'and tags ' : ''}of a token can have at most ${lengthMax} characters`
  if (lifeS !== undefined && !(typeof lifeS === 'number' && lifeS >= 1 && lifeS <= LIFE_S_MAX)) {
    return 'the expiry must be between 1s and 36500d'
  }
  if (hashes !== undefined) {
    const isEach = isListOf(SHA256, hashes) && hashes.length === names.length && new Set(hashes).size === names.length
    return isEach && value === undefined ? null : 'give a different SHA-256 in base64 for each name, and no value'
  }
  if (value === undefined) return null
  if (names.length > 1) return 'a value belongs to one token: give one name'
  if (typeof value === 'string' && isTokenValue(value)) return null
  return 'the value must have 32 to 1024 ASCII characters, without spaces and colons'
}

function checkTag({ tag, scopes, permissions }: TokenOrder, meta: MetaState): string | null {
  const { key, values, ...rest } = Object(tag)
  if (Object.keys(rest).length > 0 || !isListOf(TAG_PART, [key]) || !isListOf(TAG_PART, values))
    return 'the tag needs a key and at least one value; none of them may be empty, have a control character, or end with a backslash'
  if (reservedTagKeys(meta).includes(key))
    return `${key} cannot be the key of a tag, so the token would match no series`
  if (permissions !== undefined || !isListOf(SCOPE_WITH_TAG, scopes))
    return 'a token with a tag can have only the scopes read:DATABASE and append:DATABASE'
  return null
}

function asTagScope(scope: string): string {
  return scope.startsWith('tag_') ? scope : `tag_${scope}`
}

function isEmptyList(list: unknown): boolean {
  return Array.isArray(list) && list.length === 0
}

function isListOf(pattern: RegExp, list: unknown): boolean {
  return Array.isArray(list) && list.length > 0 && list.every((each) => typeof each === 'string' && pattern.test(each))
}

function describe(token: Token, meta: MetaState): TokenDocument {
  const { name, scopes, createdMs, expiresMs } = token
  const named = new Set(scopes.flatMap((scope) => /^\w+:(.+)/s.exec(scope)?.[1] ?? []))
  const ids = new Set(scopes.flatMap((scope) => bucketOfScope(scope) ?? []))
  const buckets = Array.from(ids, (id) => ({ id, name: findBucketById(meta, id)?.policy.alias?.name ?? null }))
  return {
    name,
    scopes,
    ...(token.suspended && { suspended_scopes: token.suspended.flatMap(({ scopes }) => scopes) }),
    ...(token.tag && { tag: token.tag }),
    missing_databases: [...named].filter((database) => !meta.databases.has(database)),
    created: new Date(createdMs).toISOString(),
    expires: expiresMs === undefined ? null : new Date(expiresMs).toISOString(),
    is_expired: isExpired(token),
    ...(token.user !== undefined && { user: token.user }),
    ...(isSuspended(token, meta) && { is_inactive: true }),
    ...(buckets.length > 0 && { buckets }),
  }
}
