/**
 * Makes the target ready for the rows of a restore: drops the databases that it replaces, and creates the databases and policies.
 * Clients may be writing. Their writes are paused until each database is back, with its privileges and the names of its buckets.
 */

import type { Database } from '../../engine/index.ts'
import { type Begun, keptPoliciesOf, saveBegun } from './begun-note.ts'
import { type NamedBucket, nameBuckets, namesOtherDatabase, readBuckets } from './bucket-names.ts'
import { refuseExisting, type TargetPlan } from './check-target.ts'
import { isSourceOf } from './lost-definitions.ts'
import { printGrant } from './plan-grants.ts'
import type { RestoreRowsOptions } from './restore-options.ts'
import { TargetDatabases } from './target-databases.ts'
import type { HeldWritePause } from './write-pause.ts'

/** Notes how the target is, and pauses and copies the databases to replace. Throws `conflict` when `ifExists` is `fail`. */
export async function surveyTarget(
  databases: readonly Database[],
  { plan, pause }: { readonly plan: TargetPlan; readonly pause: HeldWritePause },
  options: RestoreRowsOptions,
): Promise<Begun> {
  const { ifExists, safeguard, emptyDatabases = [] } = options
  const target = new TargetDatabases(options.target)
  const existing = await target.existing(databases.map(({ name }) => name))
  if (ifExists === 'fail') await refuseExisting(existing, options)
  const replaced = ifExists === 'replace' ? existing : []
  await pause.begin(replaced)
  const copy = replaced.length > 0 ? await safeguard!(replaced) : null
  const buckets: NamedBucket[] = []
  const keptPolicies: [string, string[]][] = []
  for (const database of existing.filter((name) => !emptyDatabases.includes(name))) {
    const own = await readBuckets(options.target, database)
    buckets.push(...own)
    if (copy === null) keptPolicies.push([database, own.map(({ name }) => name)])
  }
  const kept = { copy, replaced, keptPolicies }
  const rollups = plan.rollups.filter(({ database, source }) => {
    const policies = databases.find(({ name }) => name === database)?.retentionPolicies ?? []
    return policies.some(({ name }) => name === source) && !keptPoliciesOf(kept, database)?.includes(source)
  })
  const [grants, lackedGrants] = [await target.grantsOn(replaced), await target.lacked(plan.grants)]
  return { ...kept, undropped: replaced, grants, lackedGrants, rollups, buckets, time: String(options.now()) }
}

/** Clients may have written since the first copy. So a resumed restore copies a database again before it drops it. */
export async function copyUndropped(stage: string, begun: Begun, options: RestoreRowsOptions): Promise<Begun> {
  const { undropped, laterCopies = [] } = begun
  const existing = undropped.length === 0 ? [] : await new TargetDatabases(options.target).existing(undropped)
  if (existing.length === 0) return begun
  return await saveBegun(stage, { ...begun, laterCopies: [...laterCopies, await options.safeguard!(existing)] })
}

/** Names each later copy, because the first one alone does not undo the restore. */
export function warnOfLaterCopies({ copy, laterCopies = [] }: Begun, { pace }: RestoreRowsOptions): void {
  for (const later of laterCopies) {
    pace.warn(`${later} may have points that ${copy} lacks; after an undo, restore it too, with --if-exists merge`)
  }
}

/** Running it again drops no database twice. `leftOut`: the bucket names that the target has refused. */
export async function prepareTarget(
  databases: readonly Database[],
  { stage, begun, pause }: { readonly stage: string; readonly begun: Begun; readonly pause: HeldWritePause },
  options: RestoreRowsOptions,
): Promise<{ readonly begun: Begun; readonly leftOut: readonly string[] }> {
  const { replaced, buckets: before, grants } = begun
  const target = new TargetDatabases(options.target)
  const restored = new Set(databases.map(({ name }) => name))
  const naming = { target: options.target, before, restored, warn: (text: string) => options.pace.warn(text) }
  const saved = databases.flatMap(({ name: database, retentionPolicies }) =>
    retentionPolicies.map((policy) => ({ database, ...policy })),
  )
  // If a bucket names another database, no database can be created before all are dropped, and no name be set before all are created.
  const areEntangled = [...before, ...saved].some((bucket) => namesOtherDatabase(bucket, restored))
  const leftOut: string[] = []
  for (const group of areEntangled ? [databases] : databases.map((database) => [database])) {
    for (const { name } of group) {
      if (!begun.undropped.includes(name)) continue
      await target.drop(name, pause.id)
      begun = await saveBegun(stage, { ...begun, undropped: begun.undropped.filter((other) => other !== name) })
    }
    for (const database of group) await create(target, database, begun)
    for (const database of group) {
      const named = options.isNewBucket ? withoutAliases(database) : database
      leftOut.push(...(await nameBuckets(named, { isReplaced: replaced.includes(database.name), ...naming })))
      await target.grantOn(database.name, [...grants, ...returnedGrantsOf(begun)])
    }
  }
  return { begun, leftOut }
}

function withoutAliases(database: Database): Database {
  return { ...database, retentionPolicies: database.retentionPolicies.map(({ alias: _, ...policy }) => policy) }
}

async function create(target: TargetDatabases, database: Database, begun: Begun): Promise<void> {
  const { name } = database
  const retentionPolicies = database.retentionPolicies.map((policy) =>
    begun.rollups.some(isSourceOf(name, policy.name)) ? { ...policy, durationNs: 0n } : policy,
  )
  const isOwn = keptPoliciesOf(begun, name) === undefined
  await target.create({ ...database, retentionPolicies }, isOwn)
  if (isOwn) await target.markRestoring(name, true)
}

/** The GRANT statements that undo the revocations of an earlier DROP DATABASE. */
export function returnedGrantsOf({ lackedGrants }: Begun): string[] {
  return lackedGrants.filter(({ isCertain }) => isCertain).map(printGrant)
}
