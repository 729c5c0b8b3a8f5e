/** The JSON of `/api/v2/buckets`. As in InfluxDB 1.10, the ID of a bucket `database/policy` is its name. */

import { bucketIdOf, HyperbyteError, isAlias, type NamedBucket, ORGANIZATION_ID } from '../../engine/index.js'

const SECOND_NS = 1_000_000_000n

export function isOfVersion1(bucket: NamedBucket): boolean {
  return bucket.name.includes('/') && !isAlias(bucket)
}

export function bucketOf(bucket: NamedBucket) {
  const { name, policy } = bucket
  const { name: rp, durationNs, shardGroupDurationNs } = policy
  const rule = {
    type: 'expire',
    everySeconds: Number(durationNs / SECOND_NS),
    shardGroupDurationSeconds: Number(shardGroupDurationNs / SECOND_NS),
  }
  const id = isOfVersion1(bucket) ? name : bucketIdOf(bucket)
  return { id, orgID: ORGANIZATION_ID, type: 'user', name, rp, schemaType: 'implicit', retentionRules: [rule] }
}

export interface BucketOrder {
  /** Each is '' when absent. */
  readonly name: string
  readonly rp: string
  /** 0 = forever; null = the body has no rules. */
  readonly everySeconds: number | null
  /** 0 = not given. */
  readonly shardSeconds: number
}

/** A caller who sends such a key in place of a rule does not want to keep points forever. */
const RETENTION_KEY = /retention|duration|seconds|expir|ttl/i

/** Throws `invalid`. As in InfluxDB, other keys are ignored, such as `orgID`. A `RETENTION_KEY` without a rule is refused. */
export function parseBucketOrder(body: Uint8Array): BucketOrder {
  const { name, rp, schemaType, retentionRules, ...others } = parseObject(body)
  if (schemaType && schemaType !== 'implicit') throw invalid('schemaType must be "implicit"')
  const rules = retentionRules ?? []
  if (!Array.isArray(rules) || rules.length > 1) throw invalid('retentionRules must be an array of at most one rule')
  const stray = rules.length === 0 ? Object.keys(others).find((key) => RETENTION_KEY.test(key)) : undefined
  if (stray !== undefined) {
    throw invalid(`unknown key ${JSON.stringify(stray)}; set the retention with "retentionRules":[{"everySeconds":N}]`)
  }
  const [rule = { everySeconds: 0 }] = rules
  if ((rule?.type || 'expire') !== 'expire') throw invalid('the type of a retention rule must be "expire"')
  return {
    name: stringOf('name', name ?? ''),
    rp: stringOf('rp', rp ?? ''),
    // No default: a misspelled key must not change how long points are kept.
    everySeconds: retentionRules ? secondsOf('everySeconds', rule?.everySeconds) : null,
    shardSeconds: secondsOf('shardGroupDurationSeconds', rule?.shardGroupDurationSeconds ?? 0),
  }
}

function parseObject(body: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    return { ...JSON.parse(Buffer.from(body).toString()) }
  } catch (cause) {
    throw new HyperbyteError('invalid', 'the body must be {"name":"DATABASE/POLICY","retentionRules":[…]}', { cause })
  }
}

function stringOf(key: string, value: unknown): string {
  if (typeof value !== 'string') throw invalid(`${key} must be a string`)
  return value
}

function secondsOf(key: string, value: unknown): number {
  if (!Number.isSafeInteger(value) || Number(value) < 0) throw invalid(`${key} must be a whole number, at least 0`)
  return Number(value)
}

function invalid(text: string): HyperbyteError {
  return new HyperbyteError('invalid', text)
}
