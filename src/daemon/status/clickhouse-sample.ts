/** Translates the engine's facts about ClickHouse into those of the documents. */

import type { ClickHouseSample } from '../../client/documents/clickhouse-sample.js'
import type { Engine } from '../../engine/index.js'

/** Null when the rows are in Parquet files. */
export function clickhouseSampleOf({ clickhouse }: Pick<Engine, 'clickhouse'>): ClickHouseSample | null {
  if (clickhouse === null) return null
  const { database, fault, insertCount, failedCount, insertMs, valueCount, waitingBytes, servers } = clickhouse.status
  return {
    ...{ database, fault, insertCount, failedInsertCount: failedCount, insertSeconds: insertMs / 1000 },
    ...{ valueCount, waitingBytes },
    servers: servers.map(({ url, fault, facts }) => {
      const { version = '', shard = 0, partCount = 0, byteCount = 0, valueCount = 0, freeBytes = 0 } = facts ?? {}
      const { partitionPartCount = 0 } = facts ?? {}
      return { url, fault, version, shard, partCount, partitionPartCount, byteCount, valueCount, freeBytes }
    }),
  }
}
