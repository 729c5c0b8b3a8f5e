/** Tells from the `stat` of a file whether another program may have written it. */

import type { Stats } from 'node:fs'

/** The size, modification time and inode. If they differ, the file has been written. */
export function versionOfStat({ size, mtimeMs, ino }: Stats): string {
  return `${size} ${mtimeMs} ${ino}`
}

/** With the time of the last status change. If only that differs, the file may have been written, as by `cp -p`, or linked. */
export function stampOfStat(stat: Stats): string {
  return `${versionOfStat(stat)} ${stat.ctimeMs}`
}
