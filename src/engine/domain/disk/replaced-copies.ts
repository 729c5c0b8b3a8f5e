/**
 * A restore keeps the data that it replaces in a folder `replaced-TIME`, with the time as in the ID of a set. In a data directory,
 * the server removes such a folder after seven days.
 */

import { readdir, rm } from 'node:fs/promises'
import path from 'node:path'

export const REPLACED_DAYS = 7

const KEPT_NS = BigInt(REPLACED_DAYS) * 86_400_000_000_000n
const NAME = /^replaced-(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z(?:-\d+)?$/

/** Returns a name that the folder does not have yet. */
export async function nameReplacedCopy(folder: string, now: Date): Promise<string> {
  const names = await readdir(folder)
  const base = `replaced-${now.toISOString().replace(/[-:]|\.\d+/g, '')}`
  let name = base
  for (let number = 2; names.includes(name); number++) name = `${base}-${number}`
  return name
}

export async function removeExpiredCopies(
  folder: string,
  clock: { hasPassed(timeNs: bigint, spanNs: bigint): boolean },
): Promise<void> {
  for (const name of await readdir(folder).catch(() => [])) {
    if (!NAME.test(name)) continue
    const timeMs = Date.parse(name.replace(NAME, '$1-$2-$3T$4:$5:$6Z'))
    if (timeMs > 0 && clock.hasPassed(BigInt(timeMs) * 1_000_000n, KEPT_NS))
      await rm(path.join(folder, name), { recursive: true, force: true })
  }
}
