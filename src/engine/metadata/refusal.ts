/** Rows of a parsed batch that may not be stored, with InfluxDB's reason. */

export interface Refusal {
  /**
   * `series`: the row would exceed a limit. `field-type`: a field has another type in its shard group. `shard-group`: the
   * request has two types for one field, so all its points in one shard group are refused. `retention`: the points are too old
   * for the policy, or outside its write limits.
   */
  readonly kind: 'series' | 'field-type' | 'shard-group' | 'retention'
  readonly rowCount: number
  readonly reason: string
}
