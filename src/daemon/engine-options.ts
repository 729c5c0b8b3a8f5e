/** Turns the configuration into options of the engine. */

import { randomBytes } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { getHeapStatistics } from 'node:v8'
import { postToClickHouse } from '../client/post-to-clickhouse.js'
import { MEMORY_PARTS } from '../config/load-config.js'
import type { ConfigValues } from '../config/option-table.js'
import type { ClickHouseOptions, EngineFaults, EngineLog, EngineOptions } from '../engine/index.js'
import { createSystemClock } from './system-clock.js'

/** For the program itself, its series, and the DuckDB that writes files. */
const OWN_MEMORY_BYTES = 400 * 2 ** 20
const QUERY_MEMORY_BYTES_MIN = 64 * 2 ** 20

/**
 * Memory for the data that queries hold: what the other parts leave of the server's memory, but at most half of the
 * heap, because Node ends the process when the heap is full.
 */
function queryMemoryBytes(values: ConfigValues): number {
  const parts = MEMORY_PARTS.reduce((sum, key) => sum + values[key], 0)
  const available = Math.min(values['memory.limit'] - parts - OWN_MEMORY_BYTES, getHeapStatistics().heap_size_limit / 2)
  return Math.max(QUERY_MEMORY_BYTES_MIN, available)
}

export function toEngineOptions(
  values: ConfigValues,
  log: EngineLog,
  onEvent?: EngineOptions['onEvent'],
  faults: EngineFaults | null = null,
): EngineOptions {
  return {
    dataDir: values['data.dir'],
    nowNs: createSystemClock(),
    monotonicMs: () => performance.now(),
    uptimeMs: () => uptime() * 1000,
    randomBytes,
    isScramWanted: values['postgres.bind-address'] !== null,
    durability: values['data.durability'],
    compression: { codec: values['data.compression'], level: values['data.compression-level'] },
    bootId: readBootId(),
    flushBytesMax: values['data.cache-snapshot-memory-size'],
    scrubIntervalMs: values['data.scrub-interval'],
    flushAgeMsMax: values['data.flush-age-max'],
    walBytesMax: values['data.wal-max-size'],
    memoryBytesMax: values['data.cache-max-memory-size'],
    columnCacheBytesMax: values['data.column-cache-size'],
    duckdbMemoryBytesMax: values['duckdb.memory-limit'],
    queryMemoryBytesMax: queryMemoryBytes(values),
    duckdbThreads: values['duckdb.threads'],
    maxSeriesPerDatabase: values['data.max-series-per-database'],
    maxMeasurementsPerDatabase: values['data.max-measurements-per-database'],
    maxValuesPerTag: values['data.max-values-per-tag'],
    log,
    ...(values['storage.engine'] === 'clickhouse' && { clickhouse: toClickHouseOptions(values) }),
    ...(onEvent === undefined ? {} : { onEvent }),
    ...(faults === null ? {} : { faults }),
  }
}

export function toClickHouseOptions(values: ConfigValues): ClickHouseOptions {
  return {
    urls: values['clickhouse.url'],
    database: values['clickhouse.database'],
    username: values['clickhouse.username'],
    password: values['clickhouse.password'],
    cluster: values['clickhouse.cluster'],
    post: postToClickHouse,
    insertIntervalMs: values['clickhouse.insert-interval'],
    writeConsistency: values['cluster.write-consistency'],
    ifOwned: values['cluster.join'].length > 0 ? 'join' : 'refuse',
  }
}

/** '' when the system does not provide it. */
function readBootId(): string {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return ''
  }
}
