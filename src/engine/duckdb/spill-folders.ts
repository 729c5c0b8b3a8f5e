/**
 * The folders of a data directory in which DuckDB puts what does not fit into memory. Each instance needs its own: all give their files
 * the same names, and would read each other's bytes without an error.
 */

import { readdir, rm } from 'node:fs/promises'
import path from 'node:path'

/** A SQL process appends its id to `sql`. */
export const SPILL_FOLDERS = { queries: 'tmp', sql: 'tmp.sql-' } as const
const OF_EARLIER_VERSIONS = ['tmp.writer', 'tmp.spare']

export async function removeSpillFolders(dataDir: string): Promise<void> {
  const known = new Set([...Object.values(SPILL_FOLDERS), ...OF_EARLIER_VERSIONS])
  for (const name of await readdir(dataDir)) {
    if (known.has(name.replace(/-\d+$/, '-'))) await rm(path.join(dataDir, name), { recursive: true, force: true })
  }
}
