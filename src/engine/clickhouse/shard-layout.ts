/**
 * The shards for which a server's tables are made. The comment of its table of points has them:
 *
 *   format 1, shard 2 of 2, weights 1:1
 *   format 2, shard 2 of 3, weights 1:1:1, began with 2
 *
 * Versions that cannot add shards accept only the first form.
 */

export interface ShardLayout {
  /** One for each shard. They decide which shard gets a series. */
  readonly weights: readonly number[]
  /** The number of shards with which the database began. Absent: none was added. */
  readonly firstShardCount?: number
}

export function printLayout(shard: number, { weights, firstShardCount }: ShardLayout): string {
  const place = `shard ${shard} of ${weights.length}, weights ${weights.join(':')}`
  return firstShardCount === undefined ? `format 1, ${place}` : `format 2, ${place}, began with ${firstShardCount}`
}

/** Returns null unless the comment is that of this shard, in a known format. */
export function parseLayout(shard: number, comment: string): ShardLayout | null {
  const [, weights = '', first] = /weights ([\d:]+)(?:, began with (\d+))?$/.exec(comment) ?? []
  const layout = { weights: weights.split(':').map(Number), ...(first && { firstShardCount: Number(first) }) }
  return printLayout(shard, layout) === comment ? layout : null
}

/** Whether a cluster with these weights begins with the shards of the layout. */
export function fitsInto(layout: ShardLayout, weights: readonly number[]): boolean {
  return layout.weights.every((weight, i) => weight === weights[i])
}

export function firstShardCountOf({ weights, firstShardCount }: ShardLayout): number {
  return firstShardCount ?? weights.length
}

/** Returns the layout itself unless `weights` has more shards. */
export function grownTo(layout: ShardLayout, weights: readonly number[]): ShardLayout {
  return weights.length > layout.weights.length ? { weights, firstShardCount: firstShardCountOf(layout) } : layout
}
