/** Clients of a bucket know it by its name. So a policy that the target had keeps its name, and only the others get the names of the backup. */

import { listPolicies } from '../../client/list-schema.ts'
import type { Target } from '../../client/target.ts'
import { shell } from '../../engine/client.ts'
import type { BucketAlias, Database } from '../../engine/index.ts'
import { BackupError } from '../backup/backup-error.ts'
import { type AliasedPolicy, copyAliases, readAliases } from '../metadata/copy-aliases.ts'

export interface NamedBucket extends AliasedPolicy {
  readonly database: string
}

export interface NamingOptions {
  readonly target: Target
  /** The buckets of the target before the restore. */
  readonly before: readonly NamedBucket[]
  /** The restore has dropped the database, and with it the aliases. */
  readonly isReplaced: boolean
  /** The names of all restored databases. */
  readonly restored: ReadonlySet<string>
  readonly warn: (text: string) => void
}

/** Lists each policy of the database, with its alias if it has one. */
export async function readBuckets(target: Target, database: string): Promise<NamedBucket[]> {
  const aliases = await readAliases(target, database)
  return (await listPolicies(target, database)).map(({ name }) => {
    const alias = aliases.get(name)
    return { database, name, ...(alias && { alias }) }
  })
}

/** A later bucket may be stored under the names of a deleted one. A restore must neither mix their points, nor open one to the clients of the other. */
export async function refuseOtherBuckets(
  target: Target,
  database: string,
  policies: readonly AliasedPolicy[],
): Promise<void> {
  const present = policies.some(({ alias }) => alias) ? await readAliases(target, database) : null
  for (const { name, alias: saved } of policies) {
    const other = present?.get(name)
    if (!saved || !other || other.name === saved.name || other.id === saved.id) continue
    const text = `${database}/${name} is the bucket ${saved.name} in the backup, but the target has the bucket ${other.name} there`
    throw new BackupError('conflict', text, {
      hint: shell`restore it beside that one: --database ${database} --to-database NAME`,
    })
  }
}

/** Whether the alias or one of its mappings has the name of another of these databases. A server then refuses to create that database. */
export function namesOtherDatabase({ database, alias }: NamedBucket, databases: ReadonlySet<string>): boolean {
  const names = alias ? [alias.name.split('/', 1)[0], ...(alias.mappings ?? []).map((each) => each.database)] : []
  return names.some((name) => name !== database && databases.has(name))
}

/** Sets aliases, mappings and descriptions. Resolves with those that the target has refused, and why. */
export async function nameBuckets(
  { name: database, retentionPolicies }: Database,
  options: NamingOptions,
): Promise<string[]> {
  const { target, isReplaced, warn } = options
  const before = options.before.filter((bucket) => bucket.database === database)
  const hasNames = [...before, ...retentionPolicies].some(({ alias, description }) => alias || description)
  if (!hasNames && !retentionPolicies.some(({ isInBucket }) => isInBucket)) return []
  const present = await readAliases(target, database)
  const [kept, others, recreated]: AliasedPolicy[][] = [[], [], []]
  for (const { name, alias: saved, description, isInBucket } of retentionPolicies) {
    const old = before.find((bucket) => bucket.name === name)
    const wanted = chooseAlias(old, saved, options)
    // An admin may have renamed the bucket while the restore was stopped.
    const alias = present.has(name) ? withMappingsOf(wanted, present.get(name)!) : wanted
    if (saved !== undefined && alias?.name !== saved.name)
      warn(`the bucket ${alias?.name ?? `${database}/${name}`} keeps its name; in the backup, it is ${saved.name}`)
    // The bucket was deleted and created again. With its former ID, the tokens of both reach it.
    if (alias && saved && alias.name === saved.name && alias.id !== saved.id) {
      warn(
        `the bucket ${alias.name} gets back the ID ${saved.id}, in place of ${alias.id}; tokens for either ID can access it`,
      )
      recreated.push({ name, alias: withMappingsOf(saved, { ...alias, id: saved.id }) })
    }
    if (old?.alias && !isReplaced) continue
    const list = old?.alias ? kept : others
    list.push({ name, ...(alias && { alias }), ...(description && { description }), ...(isInBucket && { isInBucket }) })
  }
  // The backup may give another policy a name that a kept one has.
  const refusals = await copyAliases(target, database, [...kept, ...others, ...recreated])
  return refusals.map(({ subject, reason }) => `${subject} of ${database}: ${reason}`)
}

/** A stopped restore may have set the alias, but not yet its mappings. */
function withMappingsOf(wanted: BucketAlias | undefined, { mappings: _, ...present }: BucketAlias): BucketAlias {
  return { ...present, ...(wanted?.mappings && { mappings: wanted.mappings }) }
}

function chooseAlias(
  old: NamedBucket | undefined,
  saved: BucketAlias | undefined,
  { isReplaced, restored, warn }: NamingOptions,
): BucketAlias | undefined {
  if (old === undefined) return saved
  const { database, name, alias } = old
  // The alias of a rename takes the policy's own name away. Any other alias only adds a name.
  if (alias === undefined) return saved?.renamed ? undefined : saved
  if (!isReplaced || alias.name === database || alias.name === saved?.name || !restored.has(alias.name)) return alias
  warn(`${database}/${name} loses the bucket name ${alias.name}, which a database of the backup has`)
  return saved
}
