/** Opens the DuckDB that answers queries, and the one that writes files. See docs/decisions/two-duckdbs.md. */

import { rm, statfs } from 'node:fs/promises'
import path from 'node:path'
import { COLD_FOLDERS } from '../domain/disk/cold-folders.js'
import { Duckdb, type DuckdbOptions } from './duckdb.js'
import { SPILL_FOLDERS } from './spill-folders.js'

/**
 * A server writes files with one thread, so that parsing and the WAL have a core to themselves. On two cores, ingest with
 * flushes then ran at 430 k rows/s instead of 220 k, with less processor time in all. Flushes and merges whose sorts need
 * more memory than this spill to disk. 256 MiB takes no more processor time than 512 MiB, and 230 MB less memory.
 */
const WRITER_MEMORY_BYTES_PER_THREAD = 256 * 2 ** 20
/** Each thread of a query has buffers of its own, which cannot go to disk. */
const QUERY_THREAD_BYTES_MIN = 32 * 2 ** 20

export interface DuckdbSettings {
  readonly dataDir: string
  readonly duckdbMemoryBytesMax: number
  readonly duckdbThreads: number
  readonly writerThreads?: number
  /** Absent: no file is cold. */
  readonly tier?: unknown
}

export interface Duckdbs {
  readonly duckdb: Duckdb
  readonly writer: Duckdb
  /** Writes the files for which the writer has too little memory. Mostly the one for queries; a small server has a third. */
  readonly spare: Duckdb
}

/** Calls `onOpened` with each instance, so that the caller can close it when a later one fails. */
export async function openDuckdbs(settings: DuckdbSettings, onOpened: (duckdb: Duckdb) => void): Promise<Duckdbs> {
  const { dataDir, duckdbMemoryBytesMax: memoryBytesMax, duckdbThreads, writerThreads = 1 } = settings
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
  const writerBytesMax = writerThreads * Math.min(memoryBytesMax, WRITER_MEMORY_BYTES_PER_THREAD)
  const writer = await open(SPILL_FOLDERS.writer, { memoryBytesMax: writerBytesMax, threads: writerThreads })
  if (memoryBytesMax >= WRITER_MEMORY_BYTES_PER_THREAD) return { duckdb, writer, spare: duckdb }
  const spare = await open(SPILL_FOLDERS.spare, { memoryBytesMax: WRITER_MEMORY_BYTES_PER_THREAD, threads: 1 })
  return { duckdb, writer, spare }
}

/** DuckDB may fill a quarter of the free disk: a large sort must leave room for the WAL and the next Parquet files. */
async function queryTempBytes(dataDir: string): Promise<number> {
  const { bavail, bsize } = await statfs(dataDir)
  return (bavail * bsize) / 4
}
