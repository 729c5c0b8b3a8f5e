/** Opens the server's own DuckDBs: one for InfluxQL and Flux, and one for work in the background. See docs/internals/decisions/two-duckdbs.md. */

import { rm, statfs } from 'node:fs/promises'
import path from 'node:path'
import { COLD_FOLDERS } from '../domain/disk/cold-folders.js'
import { Duckdb, type DuckdbOptions } from './duckdb.js'
import { removeSpillFolders, SPILL_FOLDERS } from './spill-folders.js'

/** It has one thread, so that parsing and the WAL have a core to themselves. */
const BACKGROUND_MEMORY_BYTES_MAX = 256 * 2 ** 20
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
  readonly background: Duckdb
  /** For the DuckDB of a SQL process. */
  readonly sqlOptions: DuckdbOptions
}

/** Calls `onOpened` with each instance, so that the caller can close it when a later one fails. */
export async function openDuckdbs(settings: DuckdbSettings, onOpened: (duckdb: Duckdb) => void): Promise<Duckdbs> {
  const { dataDir, duckdbMemoryBytesMax: memoryBytesMax, duckdbThreads } = settings
  const { cache, copies } = COLD_FOLDERS
  await removeSpillFolders(dataDir)
  await rm(path.join(dataDir, copies), { recursive: true, force: true })
  const placed = (folder: string) => ({
    dataDir: path.join(dataDir, 'data'),
    coldDirs: settings.tier === undefined ? [] : [cache, copies].map((name) => path.join(dataDir, name)),
    tempDir: path.join(dataDir, folder),
  })
  const open = async (options: DuckdbOptions): Promise<Duckdb> => {
    const opened = await Duckdb.open(options)
    onOpened(opened)
    return opened
  }
  const threads = Math.min(duckdbThreads, Math.ceil(memoryBytesMax / QUERY_THREAD_BYTES_MIN))
  const forQueries = { memoryBytesMax, tempBytesMax: await queryTempBytes(dataDir), threads, runsUserSql: true }
  const backgroundBytesMax = Math.min(memoryBytesMax, BACKGROUND_MEMORY_BYTES_MAX)
  return {
    duckdb: await open({ ...placed(SPILL_FOLDERS.queries), ...forQueries }),
    background: await open({ ...placed(SPILL_FOLDERS.background), memoryBytesMax: backgroundBytesMax, threads: 1 }),
    sqlOptions: { ...placed(SPILL_FOLDERS.sql), ...forQueries },
  }
}

/** DuckDB may fill a quarter of the free disk: a large sort must leave room for the WAL and the next Parquet files. */
async function queryTempBytes(dataDir: string): Promise<number> {
  const { bavail, bsize } = await statfs(dataDir)
  return (bavail * bsize) / 4
}
