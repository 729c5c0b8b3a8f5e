/**
 * The folders of a data directory in which DuckDB puts what does not fit into memory. Each instance needs its own: all give their files
 * the same names, and would read each other's bytes without an error.
 */

import { readdir, rm } from 'node:fs/promises'
import path from 'node:path'

/** A SQL process appends its id. */
export const SPILL_FOLDER_PREFIX = 'tmp.sql-'
const OF_EARLIER_VERSIONS = ['tmp', 'tmp.writer', 'tmp.spare']

export async function removeSpillFolders(dataDir: string): Promise<void> {
  for (const name of await readdir(dataDir)) {
    const isOurs = name.replace(/\d+$/, '') === SPILL_FOLDER_PREFIX || OF_EARLIER_VERSIONS.includes(name)
    if (isOurs) await rm(path.join(dataDir, name), { recursive: true, force: true })
  }
}
