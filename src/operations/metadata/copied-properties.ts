/**
 * Which properties of a database and a policy reach a running server, and by which command. A new property does not compile until it
 * has a row here. test/operations/metadata compares source and target by these tables.
 */

import type { Database } from '../../engine/index.ts'

export type Copier = 'restore' | 'backfill'

const BOTH = ['restore', 'backfill'] as const

export const DATABASE_COPIERS = {
  name: BOTH,
  retentionPolicies: BOTH,
  defaultRetentionPolicy: BOTH,
  continuousQueries: BOTH,
  views: BOTH,
  /** The source of a backfill goes on running, so a subscriber would get each point twice. The plan names them. */
  subscriptions: ['restore'],
  /** The target needs that database for its own repairs. */
  hasCopies: [],
  /** A restore sets and removes its own mark. */
  isRestoring: [],
  /** It counts the drops of one server. A restore into that server brings it back with the tokens' scopes. */
  generation: [],
  /** It tells of the deletes on one server. */
  deleteMark: [],
} as const satisfies Record<keyof Database, readonly Copier[]>

export const POLICY_COPIERS = {
  name: BOTH,
  durationNs: BOTH,
  shardGroupDurationNs: BOTH,
  futureLimitNs: BOTH,
  pastLimitNs: BOTH,
  /** A backfill leaves these three out of a renamed copy. */
  alias: BOTH,
  isInBucket: BOTH,
  description: BOTH,
  /** It has no effect, and a backfill sets it to 1. */
  replication: ['restore'],
  /** These two describe where the source has stored its rows. */
  id: [],
  earlierShardDurations: [],
} as const satisfies Record<keyof Database['retentionPolicies'][number], readonly Copier[]>
