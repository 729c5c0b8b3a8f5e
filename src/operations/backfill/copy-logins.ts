/** Copies the users and tokens of a backfill with `--users`. Without that flag, it says what the target lacks. */

import { randomBytes } from 'node:crypto'
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { listUsers } from '../../client/list-schema.ts'
import type { Target } from '../../client/target.ts'
import { replaceFileSync } from '../../engine/client.ts'
import type { BackfillOptions } from './backfill-options.ts'
import type { BackfillPlan } from './backfill-plan.ts'
import { backfillTokens, ignoresLogins, readHashes, warnIfRefused } from './copy-hashes.ts'
import { copyUsers, type UserCopyOptions } from './copy-users.ts'
import type { DatabaseCopyOptions } from './database-copy.ts'

type LoginOptions = DatabaseCopyOptions & Pick<BackfillOptions, 'state' | 'areUsersCopied'>

export class LoginCopier {
  readonly #options: LoginOptions
  readonly #listPlans: () => BackfillPlan[]
  keptPasswordCount = 0

  constructor(options: LoginOptions, listPlans: () => BackfillPlan[]) {
    this.#options = options
    this.#listPlans = listPlans
  }

  async copyUsers(plan: BackfillPlan, database: string | null): Promise<void> {
    const { areUsersCopied, opening, state, ledger, reporter, onNotCopied: onWarning } = this.#options
    // A source that does not list its users has not dropped them.
    if (!areUsersCopied || plan.warnings.some((text) => text.startsWith('cannot list users'))) return
    const target = await opening
    const path = join(state.path, 'new-passwords')
    let count = 0
    const makePassword = (name: string): string => {
      const password = randomBytes(18).toString('base64url')
      removePassword(path, name)
      appendFileSync(path, `${name}\t${password}\n`, { mode: 0o600, flush: true })
      count++
      return password
    }
    await copyUsers(target, plan, {
      database,
      ledger,
      otherUsers: this.#listPlans().flatMap(({ users }) => users),
      loginOf: await this.#readLogins(target),
      onKeptPassword: (name) => {
        removePassword(path, name)
        this.keptPasswordCount++
      },
      makePassword,
      onWarning,
    })
    if (count > 0)
      reporter.warn(`${count === 1 ? '1 user has a new password' : `${count} users have new passwords`}: ${path}`)
  }

  async copyTokens(): Promise<void> {
    const { areUsersCopied, source, opening, onNotCopied } = this.#options
    const target = await opening
    if (areUsersCopied)
      await warnIfRefused('the list of tokens', onNotCopied, () => backfillTokens({ source, target }, this.#options))
  }

  /** Call it after all databases. */
  async finish(): Promise<void> {
    const { areUsersCopied, opening, reporter } = this.#options
    if (!areUsersCopied) return await this.#tellMissing(await opening)
    await this.copyTokens()
    if (await ignoresLogins(await opening))
      reporter.warn('the target checks no password or token until you set http.auth-enabled there, and restart it')
  }

  async #readLogins(target: Target): Promise<NonNullable<UserCopyOptions['loginOf']>> {
    const { source } = this.#options
    if (source.kind === 'files') return (user) => source.loginOf(user)
    const { users } = await readHashes(source.client, target)
    const logins = new Map(
      users.map((each) => [each.name, { passwordHash: each.password_hash, isLegacy: each.legacy }]),
    )
    return (user) => logins.get(user)
  }

  async #tellMissing(target: Target): Promise<void> {
    const { source, ledger, reporter } = this.#options
    if (source.kind === 'files' && source.version2?.tokens.length)
      reporter.warn("the source's tokens are copied only with --users")
    const all = new Set(this.#listPlans().flatMap(({ users }) => users.map(({ name }) => name)))
    const names = [...all].filter((name) => ledger.entryOf({ noun: 'user', name }) === undefined)
    // The target need not list its users for this client.
    const present = new Set(names.length === 0 ? [] : await listUsers(target).catch(() => names))
    const missing = names.filter((name) => !present.has(name))
    if (missing.length === 0) return
    const who = missing.length === 1 ? `the user ${missing[0]}` : `${missing.length} users`
    reporter.warn(`the target lacks ${who} of the source; --users creates them with their privileges`)
  }
}

/** An earlier run may have made a password for a user that was dropped since, or that it did not get to create. */
function removePassword(path: string, name: string): void {
  if (!existsSync(path)) return
  const text = readFileSync(path, 'utf8')
  const rest = text.replace(new RegExp(`^${RegExp.escape(name)}\\t\\S+\\n`, 'gm'), '')
  if (rest !== text) replaceFileSync(path, rest)
}
