/** A site is the product with its storage: one node or several. A world says how to make sites, and what they lack. */

import type { Answer } from '../client.ts'
import type { Step } from '../history.ts'

export type Feature = Step['kind'] | 'views' | 'sql' | 'feed' | 'repairs' | 'version-3' | 'arrow'

export interface World {
  readonly lacks: readonly Feature[]
  /** The world is InfluxDB, which the model is checked against. A backfill moves the history into this other world. */
  readonly successor?: World
  open(place: Place, fill?: Fill): Promise<Site>
}

/** Makes the data directory before the first start. A command needs `environment` to find the rest of the storage. */
export type Fill = (dataDir: string, environment?: Record<string, string>) => Promise<unknown>

export interface Place {
  /** An empty folder. */
  readonly folder: string
  /** Is the same for all places of a history. */
  readonly seed: number
  readonly tuning: number
  readonly layout: 'shared' | 'per-measurement'
  /** The history has a write of thousands of rows. */
  readonly isLarge?: boolean
  /** Its ClickHouse has three shards. */
  readonly isExtended?: boolean
  /** `s3://…`, and the variables with which to reach it. */
  readonly tierUrl: string
  readonly environment: Readonly<Record<string, string>>
}

export interface Site {
  /** Of each node. They change with a restart. */
  readonly urls: readonly string[]
  /** Of the first node. */
  readonly dataDir: string
  /** Views and retention run by themselves, so a test has to wait for them. */
  readonly isSelfRunning: boolean
  /** Absent where the test cannot set it. */
  readonly clock?: SiteClock
  /** Only with a ClickHouse that has a shard to add. `extend` takes effect at the next start. */
  readonly shards?: { extend(): unknown; countByShard(condition: string): Promise<number[]> }
  stop(how: 'restart' | 'kill', node: number): Promise<void>
  start(node: number, place: Place): Promise<void>
  flush(): Promise<unknown>
  merge(): Promise<unknown>
  /** Gives the views one turn. */
  runViews(): Promise<unknown>
  /** Gives the repairs one turn. Returns whether they have more to do. */
  runRepairs?(): Promise<boolean>
  /** Runs a SELECT on the PostgreSQL listener, in PostgreSQL's dialect. */
  askPostgres?(statement: string, isStoredOnly?: boolean): Promise<Answer>
  /** The errors that the server has logged since its start. */
  errors?(): readonly string[]
  /** The broken invariants of the tables, and what safety checks have found. */
  violations?(): readonly string[]
  close(): Promise<void>
}

export interface SiteClock {
  /** The node may be stopped. */
  set(node: number, errorMs: number): Promise<void>
  /** Waits until all nodes have their clocks, and lets retention look at them. */
  settle(): Promise<void>
}
