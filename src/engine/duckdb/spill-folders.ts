/**
 * The folders of a data directory in which DuckDB puts what does not fit into memory. Each instance needs its own: all give their files
 * the same names, and would read each other's bytes without an error.
 */

import { readdir, rm } from 'node:fs/promises'
import path from 'node:path'

/** A SQL process appends its id to `sql`. Only earlier versions use `retired`. */
export const SPILL_FOLDERS = {
  queries: 'tmp',
  background: 'tmp.writer',
  sql: 'tmp.sql-',
  retired: 'tmp.spare',
} as const

export async function removeSpillFolders(dataDir: string): Promise<void> {
  const known = new Set<string>(Object.values(SPILL_FOLDERS))
  for (const name of await readdir(dataDir)) {
    if (known.has(name.replace(/-\d+$/, '-'))) await rm(path.join(dataDir, name), { recursive: true, force: true })
  }
}
