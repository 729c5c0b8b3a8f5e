/** `/api/v2/dbrps`: the names under which InfluxQL finds a bucket. Here each policy is a bucket already, so a mapping only confirms that. */

import { bucketIdOf, HyperbyteError, idOfBucketName, type NamedBucket, ORGANIZATION_ID } from '../../../engine/index.js'
import type { Identity } from '../../auth/identity.js'
import type { Exchange } from '../exchange.js'
import type { ServerContext } from '../server-context.js'
import { requireBucket, visibleBuckets } from './buckets.js'
import { readOrder } from './read-order.js'

export async function serveMappings(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const order = await readOrder(context, exchange)
  if (order === null) return
  if (exchange.req.method === 'POST') {
    const bucket = requireBucket({ context, identity }, String(order['bucketID']))
    const own = `${bucket.database.name}/${bucket.policy.name}`
    if (order['database'] !== bucket.database.name)
      throw new HyperbyteError('invalid', `InfluxQL finds this bucket only as ${own}`)
    return exchange.json(201, JSON.stringify(mappingOf(bucket)))
  }
  // The last entry of a policy has the name that a client of 2.x knows.
  const byPolicy = new Map(visibleBuckets({ context, identity }).map((bucket) => [bucket.policy, mappingOf(bucket)]))
  const filters = Object.entries({
    id: 'id',
    db: 'database',
    rp: 'retention_policy',
    bucketID: 'bucketID',
    default: 'default',
  } as const)
  const content = [...byPolicy.values()].filter((mapping) =>
    filters.every(([name, key]) => ['', String(mapping[key])].includes(exchange.param(name))),
  )
  exchange.json(200, JSON.stringify({ content }))
}

function mappingOf(bucket: NamedBucket) {
  const { database, policy } = bucket
  return {
    id: idOfBucketName(`${database.name}/${policy.name}`),
    orgID: ORGANIZATION_ID,
    bucketID: policy.alias?.id ?? bucketIdOf(bucket),
    database: database.name,
    retention_policy: policy.name,
    default: policy.name === database.defaultRetentionPolicy,
  }
}
