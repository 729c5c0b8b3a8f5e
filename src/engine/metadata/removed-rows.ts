import type { TimeRange } from '../domain/time-range.js'

/** Rows, in words that mean the same on every node. */
export interface RemovedRows {
  readonly database: string
  /** '' = all policies. */
  readonly retentionPolicy: string
  /** '' = all measurements. */
  readonly measurement: string
  readonly range: TimeRange
  /** InfluxQL about tags; null = all series. */
  readonly condition: string | null
  /** The types of the fields go too, in the shard groups that lie wholly in the range. */
  readonly isDrop: boolean
}
