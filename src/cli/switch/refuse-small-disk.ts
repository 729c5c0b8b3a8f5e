/** Refuses a copy of InfluxDB that is unlikely to fit. The size of InfluxDB's shards is the estimate of ours. */

import { existsSync, readdirSync, statfsSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { formatBytes } from '../../client/text/format-number.js'
import type { InfluxFiles } from '../../operations/influx-files/influx-files.js'
import { namedShards } from '../../operations/switch/source-state.js'
import { OperationError } from '../failure/operation-error.js'

/** Room for the engine's reserve, its merges and the first writes. */
const SPARE_BYTES = 256 * 2 ** 20

export function refuseSmallDisk(dataDir: string, files: InfluxFiles): void {
  const totalBytes = namedShards(files).reduce((sum, [, { byteCount }]) => sum + byteCount, SPARE_BYTES)
  const [neededBytes, freeBytes] = [totalBytes - usedBytesOf(dataDir), freeBytesAt(dataDir)]
  if (freeBytes >= neededBytes) return
  throw new OperationError(
    `the copy of InfluxDB needs about ${formatBytes(neededBytes)}, and ${dataDir} has ${formatBytes(freeBytes)} free`,
    {
      exit: 'no-space',
      hint: 'free some space, or name another disk with --data-dir (HYPERBYTE_DATA_DIR)',
    },
  )
}

function usedBytesOf(folder: string): number {
  const names = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: 'utf8' }) : []
  return names.reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0)
}

function freeBytesAt(path: string): number {
  if (!existsSync(path)) return freeBytesAt(dirname(path))
  const { bavail, bsize } = statfsSync(path)
  return bavail * bsize
}
