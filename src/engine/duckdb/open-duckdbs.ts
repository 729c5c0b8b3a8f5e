/** Opens the DuckDB that answers queries, and the one for work in the background. See docs/internals/decisions/two-duckdbs.md. */

import { rm, statfs } from 'node:fs/promises'
import path from 'node:path'
import { COLD_FOLDERS } from '../domain/disk/cold-folders.js'
import { Duckdb, type DuckdbOptions } from './duckdb.js'
import { SPILL_FOLDERS } from './spill-folders.js'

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
}

/** Calls `onOpened` with each instance, so that the caller can close it when a later one fails. */
export async function openDuckdbs(settings: DuckdbSettings, onOpened: (duckdb: Duckdb) => void): Promise<Duckdbs> {
  const { dataDir, duckdbMemoryBytesMax: memoryBytesMax, duckdbThreads } = settings
  const { cache, copies } = COLD_FOLDERS
  for (const name of [...Object.values(SPILL_FOLDERS), copies])
    await rm(path.join(dataDir, name), { recursive: true, force: true })
  const open = async (folder: string, options: Omit<DuckdbOptions, 'dataDir' | 'tempDir'>): Promise<Duckdb> => {
    const opened = await Duckdb.open({
      dataDir: path.join(dataDir, 'data'),
      coldDirs: settings.tier === undefined ? [] : [cache, copies].map((name) => path.join(dataDir, name)),
      tempDir: path.join(dataDir, folder),
      ...options,
    })
    onOpened(opened)
    return opened
  }
  const tempBytesMax = await queryTempBytes(dataDir)
  const threads = Math.min(duckdbThreads, Math.ceil(memoryBytesMax / QUERY_THREAD_BYTES_MIN))
  const duckdb = await open(SPILL_FOLDERS.queries, { memoryBytesMax, tempBytesMax, threads, runsUserSql: true })
  const backgroundBytesMax = Math.min(memoryBytesMax, BACKGROUND_MEMORY_BYTES_MAX)
  return {
    duckdb,
    background: await open(SPILL_FOLDERS.background, { memoryBytesMax: backgroundBytesMax, threads: 1 }),
  }
}

/** DuckDB may fill a quarter of the free disk: a large sort must leave room for the WAL and the next Parquet files. */
async function queryTempBytes(dataDir: string): Promise<number> {
  const { bavail, bsize } = await statfs(dataDir)
  return (bavail * bsize) / 4
}
