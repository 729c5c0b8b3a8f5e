/** Recognises a directory with InfluxDB's own files, which only influxd can read, and names the way to their points. */

import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { quoteForShell } from '../client/text/quote-for-shell.js'
import type { ExitName } from './failure/exit-codes.js'
import { OperationError } from './failure/operation-error.js'

const BACKFILL = 'hyperbyte backfill run --source http://HOST:8086'

/** Does nothing for any other path. */
export function refuseInfluxFiles(path: string, exit: ExitName = 'usage'): void {
  if (hasFile(path, /^\d{8}T\d{6}Z\.manifest$/, 0)) {
    throw new OperationError(`${path} is a portable backup of InfluxDB, which only influxd can read`, {
      exit,
      hint: `restore it into a running influxd with influxd restore -portable ${quoteForShell(path)}, then ${BACKFILL}`,
    })
  }
  // data/DATABASE/POLICY/SHARD/FILE
  if (hasFile(path, /^(?:meta\.db|\d{9}-\d{9}\.tsm|fields\.idx)$/, 4)) {
    throw new OperationError(`${path} holds the data files of InfluxDB, which only influxd can read`, {
      exit,
      hint: `start influxd on them, then ${BACKFILL}`,
    })
  }
}

/** `depth`: how many levels of folders to look into. False for a path that is no readable directory. */
function hasFile(folder: string, name: RegExp, depth: number): boolean {
  try {
    return readdirSync(folder, { withFileTypes: true }).some((entry) =>
      entry.isDirectory() ? depth > 0 && hasFile(join(folder, entry.name), name, depth - 1) : name.test(entry.name),
    )
  } catch {
    return false
  }
}
