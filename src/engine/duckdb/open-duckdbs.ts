/** Opens the server's own DuckDB, for large reads of InfluxQL and Flux, and chooses the options of those in SQL processes. */

import { rm, statfs } from 'node:fs/promises'
import path from 'node:path'
import { COLD_FOLDERS } from '../domain/disk/cold-folders.js'
import { Duckdb, type DuckdbOptions } from './duckdb.js'
import { removeSpillFolders, SPILL_FOLDERS } from './spill-folders.js'

/** Each thread of a query has buffers of its own, which cannot go to disk. */
const QUERY_THREAD_BYTES_MIN = 32 * 2 ** 20

export interface DuckdbSettings {
  readonly dataDir: string
  readonly duckdbMemoryBytesMax: number
  readonly duckdbThreads: number
  /** Absent: no file is cold. */
  readonly tier?: unknown
}

export interface Duckdbs {
  readonly duckdb: Duckdb
  /** For the DuckDB of a SQL process. */
  readonly sqlOptions: DuckdbOptions
}

export async function openDuckdbs(settings: DuckdbSettings): Promise<Duckdbs> {
  const { dataDir, duckdbMemoryBytesMax: memoryBytesMax, duckdbThreads } = settings
  const { cache, copies } = COLD_FOLDERS
  await removeSpillFolders(dataDir)
  await rm(path.join(dataDir, copies), { recursive: true, force: true })
  const options = {
    dataDir: path.join(dataDir, 'data'),
    coldDirs: settings.tier === undefined ? [] : [cache, copies].map((name) => path.join(dataDir, name)),
    memoryBytesMax,
    tempBytesMax: await queryTempBytes(dataDir),
    threads: Math.min(duckdbThreads, Math.ceil(memoryBytesMax / QUERY_THREAD_BYTES_MIN)),
  }
  return {
    duckdb: await Duckdb.open({ ...options, tempDir: path.join(dataDir, SPILL_FOLDERS.queries) }),
    sqlOptions: { ...options, tempDir: path.join(dataDir, SPILL_FOLDERS.sql) },
  }
}

/** DuckDB may fill a quarter of the free disk: a large sort must leave room for the WAL and the next Parquet files. */
async function queryTempBytes(dataDir: string): Promise<number> {
  const { bavail, bsize } = await statfs(dataDir)
  return (bavail * bsize) / 4
}
