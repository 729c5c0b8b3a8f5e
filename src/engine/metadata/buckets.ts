/** The buckets of InfluxDB 2.x. The bucket `db` is the default policy of that database, and `db/rp` is any policy. */

import { createHash } from 'node:crypto'
import type { Database, MetaState, RetentionPolicy } from './meta-state.js'

/** There is one organization. */
export const ORGANIZATION_ID = '0000000000000001'

export interface Bucket {
  readonly name: string
  readonly database: Database
  readonly policy: RetentionPolicy
}

export function findBucket({ databases }: MetaState, name: string): Bucket | undefined {
  const [databaseName] = name.split('/', 1)
  const database = databases.get(databaseName)
  const policyName = name.slice(databaseName.length + 1) || database?.defaultRetentionPolicy
  const policy = database?.retentionPolicies.find((each) => each.name === policyName)
  return database && policy && { name, database, policy }
}

export function findBucketById(meta: MetaState, id: string): Bucket | undefined {
  return listBuckets(meta).find((bucket) => bucketIdOf(bucket) === id)
}

export function listBuckets(meta: MetaState): Bucket[] {
  return [...meta.databases.values()].flatMap(({ name, retentionPolicies }) =>
    [name, ...retentionPolicies.map((policy) => `${name}/${policy.name}`)].flatMap(
      (each) => findBucket(meta, each) ?? [],
    ),
  )
}

/** 16 hexadecimal digits. They follow from the name, so they are the same on all nodes and after a restore. */
export function bucketIdOf({ name }: Bucket): string {
  return createHash('sha256').update(name).digest('hex').slice(0, 16)
}
