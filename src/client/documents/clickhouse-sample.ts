/** What a node knows about the ClickHouse that has its rows. `top`, `debug status` and the verdict read it. */

import { count, listOf, object, optional, type Shape, text } from './read-shape.js'

/** The numbers are those of the server's last response; 0 and '' when it has never responded. */
const server = object({
  url: text,
  /** Why the server is not used; null = it is. */
  fault: optional(text),
  version: text,
  shard: count,
  partCount: count,
  /** Of the fullest partition. */
  partitionPartCount: count,
  byteCount: count,
  valueCount: count,
  freeBytes: count,
})

export const readClickHouseSample = object({
  database: text,
  /** Why writes and queries fail; null = they do not. */
  fault: optional(text),
  /** Of this node, since its start. */
  insertCount: count,
  failedInsertCount: count,
  insertSeconds: count,
  valueCount: count,
  waitingBytes: count,
  servers: listOf(server),
})

export type ClickHouseSample = Shape<typeof readClickHouseSample>
export type ClickHouseServerSample = Shape<typeof server>
