/**
 * Creates the plan's database, policies, continuous queries and, on request, users in the target. A user that exists
 * there keeps the password and gets the rights. A policy that exists there never becomes shorter. Running it again
 * changes nothing. When the target refuses something, the backfill warns and goes on.
 */

import { ClientError } from '../../client/client-error.js'
import type { Target } from '../../client/target.js'
import { quoteName, quoteText } from '../../client/text/quote-influxql.js'
import { HyperbyteError } from '../../engine/index.js'
import { ask } from '../ask.js'
import {
  type BackfillPlan,
  hasPrivilege,
  hasWriteLimit,
  type PlannedPolicy,
  type PlannedUser,
} from './backfill-plan.js'

/** InfluxDB creates it with each database, to keep points for ever. */
export const USUAL_POLICY = 'autogen'

export interface CarryOptions {
  readonly database: string
  readonly areUsersCarried: boolean
  /** The bcrypt hash of a user's password. InfluxDB's files have it, but a running server does not give it out. */
  readonly passwordHashOf?: (user: string) => string | undefined
  /** Called for each user who was created with their hash. */
  readonly onKeptPassword?: (user: string) => void
  /** Makes the passwords of new users without a hash. */
  readonly makePassword: () => string
  readonly onWarning: (text: string) => void
}

export interface NewUser {
  readonly name: string
  readonly password: string
}

export async function carryPolicies(
  target: Target,
  plan: BackfillPlan,
  database: string,
  onWarning: (text: string) => void,
): Promise<void> {
  const databases = await ask(target, 'SHOW DATABASES')
  if (!databases.some(({ values }) => values['name'] === database)) await createDatabase(target, plan, database)
  const rows = await ask(target, `SHOW RETENTION POLICIES ON ${quoteName(database)}`)
  const known = new Map(rows.map(({ values }) => [String(values['name']), String(values['duration'])]))
  for (const policy of plan.policies) {
    const place = `${quoteName(policy.name)} ON ${quoteName(database)}`
    const duration = known.get(policy.name)
    if (duration !== undefined && isLonger(duration, policy.duration)) {
      onWarning(
        `the policy ${policy.name} of ${database} keeps points ${wordsOf(duration)}, at the source ` +
          `${wordsOf(policy.duration)}; it stays as it is. To keep them no longer than the source: ` +
          `ALTER RETENTION POLICY ${place} DURATION ${toDuration(policy.duration)}`,
      )
    } else {
      const verb = duration === undefined ? 'CREATE' : 'ALTER'
      await ask(target, `${verb} RETENTION POLICY ${place} ${settingsText(policy)}`)
    }
  }
  await carryDefault(target, plan, database, onWarning)
}

async function carryDefault(
  target: Target,
  { policies }: BackfillPlan,
  database: string,
  onWarning: (text: string) => void,
): Promise<void> {
  const wanted = policies.find(({ isDefault }) => isDefault)?.name
  if (wanted === undefined) return
  const current = await defaultPolicyOf(target, database)
  if (current.name === wanted) return
  const statement = `ALTER RETENTION POLICY ${quoteName(wanted)} ON ${quoteName(database)} DEFAULT`
  if (!current.isChosen) await ask(target, statement)
  else {
    onWarning(
      `the default policy of ${database} is ${current.name}, at the source ${wanted}; it stays as it is. ` +
        `To change it: ${statement}`,
    )
  }
}

/** A policy is chosen unless the server has created it with the database and nobody has used it. */
export async function defaultPolicyOf(
  target: Target,
  database: string,
): Promise<{ readonly name: string | undefined; readonly isChosen: boolean }> {
  const rows = await ask(target, `SHOW RETENTION POLICIES ON ${quoteName(database)}`)
  const name = rows.find(({ values }) => values['default'] === true)?.values['name'] as string | undefined
  if (name !== USUAL_POLICY) return { name, isChosen: name !== undefined }
  const fields = await ask(target, `SHOW FIELD KEYS ON ${quoteName(database)} FROM ${USUAL_POLICY}./.*/`)
  return { name, isChosen: fields.length > 0 }
}

function isLonger(duration: string, other: string): boolean {
  const [ms, otherMs] = [duration, other].map((text) => toDurationMs(text) || Number.POSITIVE_INFINITY)
  return ms > otherMs
}

function wordsOf(duration: string): string {
  const text = toDuration(duration)
  return text === 'INF' ? 'forever' : `for ${text}`
}

/**
 * Creates the database with the source's default policy: otherwise it would get an `autogen` that the source may not
 * have.
 */
async function createDatabase(target: Target, { policies }: BackfillPlan, database: string): Promise<void> {
  const first = policies.find(({ isDefault }) => isDefault)
  const policy = first === undefined ? '' : ` WITH ${settingsText(first)} NAME ${quoteName(first.name)}`
  await ask(target, `CREATE DATABASE ${quoteName(database)}${policy}`)
}

/** Carries over write limits, continuous queries and users, after the points. Resolves with the users who got a new password. */
export async function carryTheRest(target: Target, plan: BackfillPlan, options: CarryOptions): Promise<NewUser[]> {
  const { database, onWarning } = options
  for (const policy of plan.policies.filter(hasWriteLimit)) {
    const text = `ALTER RETENTION POLICY ${quoteName(policy.name)} ON ${quoteName(database)} ${limitsText(policy)}`
    await warnIfRefused(`${limitsText(policy)} of the policy ${policy.name}`, onWarning, () => ask(target, text))
  }
  const known = await ask(target, 'SHOW CONTINUOUS QUERIES')
  const names = new Set(known.filter(({ series }) => series === database).map(({ values }) => String(values['name'])))
  for (const { name, text } of plan.continuousQueries) {
    if (names.has(name)) continue
    await warnIfRefused(`continuous query ${name}`, onWarning, () => ask(target, renameDatabase(text, plan, database)))
  }
  return options.areUsersCarried ? await carryUsers(target, plan, options) : []
}

async function carryUsers(target: Target, plan: BackfillPlan, options: CarryOptions): Promise<NewUser[]> {
  const { database, onWarning, makePassword, passwordHashOf, onKeptPassword } = options
  const users: NewUser[] = []
  const existing = await usersOf(target)
  // The first user of a server has to be an admin.
  for (const user of plan.users.toSorted((a, b) => Number(b.isAdmin) - Number(a.isAdmin))) {
    const { name } = user
    if (!existing.has(name)) {
      const hash = passwordHashOf?.(name)
      if (hash === undefined) {
        const password = makePassword()
        const create = () => createUser(target, user, `PASSWORD ${quoteText(password)}`)
        if (!(await warnIfRefused(`user ${name}`, onWarning, create))) continue
        users.push({ name, password })
      } else {
        const create = () => createUser(target, user, `PASSWORD HASH ${quoteText(hash)}`)
        if (!(await warnIfRefused(`user ${name}`, onWarning, create, explainRefusedHash))) continue
        onKeptPassword?.(name)
      }
    }
    await warnIfRefused(`a privilege of user ${name}`, onWarning, () => grantRights(target, user, database))
  }
  return users
}

function explainRefusedHash(message: string): string {
  const isTooOld = message.includes('found HASH, expected string')
  const cause = isTooOld ? 'the target is too old to accept a password hash; upgrade it first' : message
  return `${cause}. Fix this, or create the user with \`hyperbyte user create\`. Then run this command again`
}

/** Users of the plan that the target does not have. */
export async function missingUsers(target: Target, { users }: BackfillPlan): Promise<string[]> {
  if (users.length === 0) return []
  const existing = await usersOf(target)
  return users.filter(({ name }) => !existing.has(name)).map(({ name }) => name)
}

async function usersOf(target: Target): Promise<ReadonlySet<string>> {
  return new Set((await ask(target, 'SHOW USERS')).map(({ values }) => String(values['user'])))
}

function settingsText({ duration, shardGroupDuration }: PlannedPolicy): string {
  const shard = shardGroupDuration === '0s' ? '' : ` SHARD DURATION ${toDuration(shardGroupDuration)}`
  return `DURATION ${toDuration(duration)} REPLICATION 1${shard}`
}

export function limitsText({ futureLimit, pastLimit }: PlannedPolicy): string {
  const future = futureLimit === undefined ? [] : [`FUTURE LIMIT ${toDuration(futureLimit)}`]
  return [...future, ...(pastLimit === undefined ? [] : [`PAST LIMIT ${toDuration(pastLimit)}`])].join(' ')
}

/** Go's `168h0m0s` → InfluxQL's `168h`; `0s`, which means for ever, → `INF`. */
export function toDuration(text: string): string {
  const parts = [...text.matchAll(/(\d+)(h|m(?!s)|s|ms|µs|ns)/g)].filter(([, count]) => Number(count) !== 0)
  return parts.length === 0 ? 'INF' : parts.map(([part]) => part.replace('µs', 'u')).join('')
}

const MS_OF_UNIT: Readonly<Record<string, number>> = { h: 3_600_000, m: 60_000, s: 1000 }

/** Go's `168h0m0s` in milliseconds, to the second; 0 for ever. */
export function toDurationMs(text: string): number {
  return [...text.matchAll(/(\d+)(h|m(?!s)|s)/g)].reduce(
    (ms, [, count, unit]) => ms + Number(count) * MS_OF_UNIT[unit],
    0,
  )
}

/** Puts the new name of the database into the text of a continuous query. */
function renameDatabase(text: string, plan: BackfillPlan, database: string): string {
  if (database === plan.source.database) return text
  const bare = /^[A-Za-z_][A-Za-z0-9_]*$/.test(plan.source.database) ? `|${plan.source.database}` : ''
  const old = `(?:${escapeRegExp(quoteName(plan.source.database))}${bare})`
  return text
    .replace(new RegExp(`(\\bON )${old}(?= )`), (_, on) => on + quoteName(database))
    .replace(new RegExp(`(\\b(?:INTO|FROM) )${old}(?=\\.)`, 'g'), (_, word) => word + quoteName(database))
}

function escapeRegExp(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&')
}

async function createUser(target: Target, { name, isAdmin }: PlannedUser, passwordClause: string): Promise<void> {
  await ask(target, `CREATE USER ${quoteName(name)} WITH ${passwordClause}${isAdmin ? ' WITH ALL PRIVILEGES' : ''}`)
}

async function grantRights(target: Target, user: PlannedUser, database: string): Promise<void> {
  const { name, isAdmin, privilege } = user
  if (isAdmin) await ask(target, `GRANT ALL PRIVILEGES TO ${quoteName(name)}`)
  if (!hasPrivilege(user)) return
  const right = privilege === 'ALL PRIVILEGES' ? 'ALL' : privilege
  await ask(target, `GRANT ${right} ON ${quoteName(database)} TO ${quoteName(name)}`)
}

async function warnIfRefused(
  what: string,
  onWarning: (text: string) => void,
  run: () => Promise<unknown>,
  explain = (message: string) => message,
): Promise<boolean> {
  try {
    await run()
    return true
  } catch (error) {
    const isRefusal = error instanceof ClientError ? error.kind !== 'unreachable' : error instanceof HyperbyteError
    if (!isRefusal) throw error
    onWarning(`${what} is not carried over: ${explain((error as Error).message)}`)
    return false
  }
}
