/**
 * Finds out who sent a request. While authentication is off or there is no admin, everybody passes; what they may do is
 * decided later (without an admin they may only create the first one). Otherwise the request needs a known user with
 * the right password, a JWT or a stored token, and gets a 401 text without one. A wrong name takes as
 * long as a wrong password.
 *
 * A 401 says that the password was checked and is wrong, and clients then throw their points away. When a password
 * could not be checked in time, the answer is 503, and clients try again.
 */

import { createHmac, randomBytes } from 'node:crypto'
import pLimit from 'p-limit'
import {
  DECOY_HASH,
  decoyOf,
  findToken,
  hasAdminLogin,
  type MetaState,
  needsLogins,
  type Token,
  type User,
} from '../../engine/index.ts'
import type { Params } from '../http/parse-target.ts'
import { FailureThrottle } from './failure-throttle.ts'
import { type Identity, isExpired, isSuspended } from './identity.ts'
import { type PresentedCredentials, readCredentials } from './read-credentials.ts'
import { hashTokenValue, isShortToken, isTokenValue } from './token-value.ts'
import { SECRET_BYTES_MIN, verifyJwt } from './verify-jwt.ts'

export type Authentication =
  | Identity
  /** `name` is that of an expired or inactive token. */
  | { readonly kind: 'refused'; readonly text: string; readonly name?: string }
  /** The password could not be checked in time. */
  | { readonly kind: 'unchecked'; readonly text: string }

export interface AuthenticatorOptions {
  readonly isEnabled: boolean
  /** The operator has not set `http.auth-enabled`, so the metadata decides. */
  readonly isDefault?: boolean
  readonly sharedSecret: string
  readonly meta: () => MetaState
  /** Whether the password matches a stored hash. Slow on purpose. */
  readonly verify: (password: string, storedHash: string) => Promise<boolean>
  /** Called at each login with the right password. */
  readonly onPassword?: (user: User, password: string) => void
}

export interface AuthenticationRequest {
  readonly authorization: string | undefined
  readonly params: Params
  readonly address: string
}

const UNRESTRICTED: Identity = { kind: 'unrestricted' }
export const UNPARSED: Authentication = { kind: 'refused', text: 'unable to parse authentication credentials' }
const FAILED: Authentication = { kind: 'refused', text: 'authorization failed' }
const UNKNOWN_TOKEN: Authentication = { kind: 'refused', text: 'the token is unknown or revoked' }
const UNCHECKED: Authentication = {
  kind: 'unchecked',
  text: 'too many wrong passwords come from this address, so this password was not checked: try again later',
}

type Password = Extract<PresentedCredentials, { kind: 'password' }>

/** Clients seldom wait less than 5 s for an answer. */
const PATIENCE_MS = 3000

/** As many as the engine hashes at a time. The others wait here, where the throttle can still stop them. */
const VERIFYING_COUNT_MAX = 2

/** Besides one for each user. An entry has about 100 bytes. */
const WRONG_COUNT_MAX = 1024

export class Authenticator {
  readonly #options: AuthenticatorOptions
  readonly #checked = new CheckedPasswords(() => this.#options.meta().users)
  /** The checks that wait or run, by fingerprint and address. */
  readonly #pending = new Map<string, Promise<Authentication>>()
  readonly #throttle = new FailureThrottle()
  readonly #verifying = pLimit(VERIFYING_COUNT_MAX)

  constructor(options: AuthenticatorOptions) {
    this.#options = options
  }

  get isEnabled(): boolean {
    const { isEnabled, isDefault, meta } = this.#options
    return isEnabled || (isDefault === true && needsLogins(meta()))
  }

  /** Authentication is off, although the operator has not turned it off. */
  get isOpenByDefault(): boolean {
    return this.#options.isDefault === true && !this.isEnabled
  }

  /** Answers without a promise when no password has to be hashed. */
  authenticate(request: AuthenticationRequest): Authentication | Promise<Authentication> {
    if (!this.isEnabled) return UNRESTRICTED
    const meta = this.#options.meta()
    if (!hasAdminLogin(meta)) return { kind: 'anonymous' }
    const credentials = readCredentials(request.authorization, request.params)
    switch (credentials.kind) {
      case 'none':
        return UNPARSED
      case 'bearer':
      case 'token':
        return this.#checkToken(credentials, request.address, meta)
      case 'password':
        return this.#checkPassword(credentials, request.address)
    }
  }

  /**
   * For a protocol in which the client proves that it knows the password. `isRight` checks the proof; it gets undefined for an unknown
   * user. Wrong proofs and wrong passwords are throttled together.
   */
  async checkProof(
    username: string,
    address: string,
    isRight: (user: User | undefined) => boolean,
  ): Promise<Authentication> {
    return await this.#checkThrottled(username, address, () => {
      const user = this.#userOf(username)
      return isRight(user) && user !== undefined ? { kind: 'user', user } : FAILED
    })
  }

  /** Waits for the throttle, and then calls `check`. `FAILED` counts as a wrong guess. */
  async #checkThrottled(username: string, address: string, check: () => Authentication): Promise<Authentication> {
    const startMs = performance.now()
    for (;;) {
      const waitMs = this.#throttle.waitMs(address, username, performance.now())
      if (waitMs === 0) break
      if (!(await waitPatiently(waitMs, startMs))) return UNCHECKED
    }
    const outcome = check()
    if (outcome === FAILED) this.#throttle.fail(address, username, performance.now())
    return outcome
  }

  /** A right token waits for the throttle only if it is short. A long one cannot be guessed, and a whole fleet may share one address. */
  #checkToken(
    { kind, token: value }: Extract<PresentedCredentials, { token: string }>,
    address: string,
    meta: MetaState,
  ) {
    if (!isShortToken(value) || meta.tokens === undefined) {
      const found = this.#lookUp(value)
      if (found !== null) return found
      if (kind === 'bearer' && (value.includes('.') || !isTokenValue(value))) return this.#checkJwt(value)
      if (!isTokenValue(value)) return UNPARSED
    }
    const fingerprint = this.#checked.fingerprintOf('', value, '')
    // A repeated value is no further guess, and its token may exist by now.
    if (this.#checked.isWrong(fingerprint)) return this.#lookUp(value) ?? UNKNOWN_TOKEN
    return this.#checkGuess(value, fingerprint, address)
  }

  async #checkGuess(value: string, fingerprint: string, address: string): Promise<Authentication> {
    const outcome = await this.#checkThrottled('', address, () => this.#lookUp(value) ?? FAILED)
    if (outcome !== FAILED) return outcome
    this.#checked.addWrong(fingerprint)
    return UNKNOWN_TOKEN
  }

  #lookUp(value: string): Authentication | null {
    const token = findToken(this.#options.meta(), hashTokenValue(value))
    return token === undefined ? null : admitToken(token, this.#options.meta())
  }

  /** As in InfluxDB 2.x, a token is a password for any name. A chosen token with a colon looks like a name and a password. */
  #asToken(username: string, password: string): Authentication {
    return this.#lookUp(password) ?? this.#lookUp(`${username}:${password}`) ?? FAILED
  }

  async #checkJwt(token: string): Promise<Authentication> {
    const secret = this.#options.sharedSecret
    if (Buffer.byteLength(secret) < SECRET_BYTES_MIN) return { kind: 'refused', text: 'bearer auth disabled' }
    const outcome = await verifyJwt(token, secret, Date.now() / 1000)
    if (outcome.kind === 'refused') return outcome
    const user = this.#userOf(outcome.username)
    if (user === undefined) return { kind: 'refused', text: 'user not found' }
    const isOlder = outcome.issuedMs !== undefined && outcome.issuedMs <= (user.jwtsAfterMs ?? 0)
    return isOlder ? { kind: 'refused', text: 'token was issued before its user was created' } : { kind: 'user', user }
  }

  #checkPassword(credentials: Password, address: string): Authentication | Promise<Authentication> {
    const { username, password } = credentials
    // A user's own password comes first.
    const found = this.#userOf(username) !== undefined || isShortToken(password) ? null : this.#lookUp(password)
    if (found !== null) return found
    if (username === '') return { kind: 'refused', text: 'username required' }
    return this.#known(credentials) ?? this.#verifyOnce(credentials, address)
  }

  /** The result of an earlier request with the same credentials; null = none. */
  #known({ username, password }: Password): Authentication | null {
    const user = this.#userOf(username)
    const fingerprint = this.#checked.fingerprintOf(username, password, hashOf(user))
    if (user !== undefined && this.#checked.isRight(username, fingerprint)) return this.#admit(user, password)
    return this.#checked.isWrong(fingerprint) ? this.#asToken(username, password) : null
  }

  /** A client that sends its request again shares its first place in the queue, and does not wait for the logins in between. */
  async #verifyOnce(credentials: Password, address: string): Promise<Authentication> {
    const { username, password } = credentials
    const key = this.#checked.fingerprintOf(username, password, hashOf(this.#userOf(username))) + address
    const pending = this.#pending.get(key)
    // The user's privileges may have changed since the first request.
    if (pending !== undefined) return await pending.then((outcome) => this.#known(credentials) ?? outcome)
    const checking = this.#verifyInTurn(credentials, address).finally(() => this.#pending.delete(key))
    this.#pending.set(key, checking)
    return await checking
  }

  /**
   * Waits for its turn to check the password. Meanwhile another request may have checked it, or the address may have
   * guessed so often that it has to wait.
   */
  async #verifyInTurn(credentials: Password, address: string): Promise<Authentication> {
    const startMs = performance.now()
    for (;;) {
      let waitMs = 0
      const checked = await this.#verifying(async () => {
        const known = this.#known(credentials)
        if (known !== null) return known
        waitMs = this.#throttle.waitMs(address, credentials.username, performance.now())
        return waitMs === 0 ? await this.#verify(credentials, address) : null
      })
      if (checked !== null) return checked
      if (!(await waitPatiently(waitMs, startMs))) return UNCHECKED
    }
  }

  /** An inactive user counts as unknown. */
  #userOf(username: string): User | undefined {
    const user = this.#options.meta().users.get(username)
    return user?.isInactive ? undefined : user
  }

  async #verify({ username, password }: Password, address: string): Promise<Authentication> {
    const user = this.#userOf(username)
    const storedHash = hashOf(user)
    const fingerprint = this.#checked.fingerprintOf(username, password, storedHash)
    const isRight = await this.#options.verify(password, storedHash)
    if (user === undefined || !isRight) {
      for (const decoy of otherDecoys(storedHash, this.#options.meta())) await this.#options.verify(password, decoy)
      const outcome = this.#asToken(username, password)
      if (outcome === FAILED) this.#throttle.fail(address, username, performance.now())
      this.#checked.addWrong(fingerprint)
      return outcome
    }
    this.#checked.addRight(user.name, fingerprint)
    return this.#admit(user, password)
  }

  #admit(user: User, password: string): Identity {
    this.#options.onPassword?.(user, password)
    return { kind: 'user', user }
  }
}

function admitToken(token: Token, meta: MetaState): Authentication {
  if (isSuspended(token, meta)) return { kind: 'refused', text: 'the token is inactive', name: token.name }
  return isExpired(token)
    ? { kind: 'refused', text: 'the token has expired', name: token.name }
    : { kind: 'token', token }
}

/** Returns false at once when the login that began at `startMs` would take too long. */
async function waitPatiently(waitMs: number, startMs: number): Promise<boolean> {
  if (performance.now() + waitMs - startMs > PATIENCE_MS) return false
  await new Promise((resolve) => setTimeout(resolve, waitMs))
  return true
}

function hashOf(user: User | undefined): string {
  return user?.passwordHash ?? DECOY_HASH
}

/** A failed login checks one hash of each scheme and cost in use, so that its duration does not tell whether the user exists. */
function otherDecoys(checkedHash: string, { users }: MetaState): Set<string> {
  const decoys = new Set([DECOY_HASH])
  for (const { passwordHash } of users.values()) decoys.add(decoyOf(passwordHash))
  decoys.delete(decoyOf(checkedHash))
  return decoys
}

/**
 * Remembers the results of password checks. A check takes tens of milliseconds, and clients send credentials with every write. An entry
 * is a fingerprint: a keyed hash of the name, the password and the stored hash. So memory never has the password itself, and an entry
 * no longer counts when the user gets a new password.
 */
class CheckedPasswords {
  readonly #key = randomBytes(32)
  readonly #users: () => MetaState['users']
  /** By user. */
  readonly #right = new Map<string, string>()
  /** Oldest first. A client repeats an outdated password for days, which needs no further check and is no further guess. */
  readonly #wrong = new Set<string>()

  constructor(users: () => MetaState['users']) {
    this.#users = users
  }

  fingerprintOf(username: string, password: string, storedHash: string): string {
    const text = `${username.length}:${storedHash.length}:${username}${storedHash}${password}`
    return createHmac('sha256', this.#key).update(text).digest('base64')
  }

  isRight(username: string, fingerprint: string): boolean {
    return this.#right.get(username) === fingerprint
  }

  isWrong(fingerprint: string): boolean {
    return this.#wrong.has(fingerprint)
  }

  addRight(username: string, fingerprint: string): void {
    const users = this.#users()
    if (this.#right.set(username, fingerprint).size <= 2 * users.size) return
    for (const name of this.#right.keys()) if (!users.has(name)) this.#right.delete(name)
  }

  addWrong(fingerprint: string): void {
    if (this.#wrong.add(fingerprint).size <= WRONG_COUNT_MAX + this.#users().size) return
    const [oldest] = this.#wrong
    this.#wrong.delete(oldest)
  }
}
