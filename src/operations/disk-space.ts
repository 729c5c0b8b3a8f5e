/** Measures the disk space of a directory that may not exist yet. */

import { existsSync, lstatSync, readdirSync, statfsSync } from 'node:fs'
import path from 'node:path'

/** Returns the path itself, or the nearest one above it that exists. */
export function nearestDirectory(directory: string): string {
  let place = path.resolve(directory)
  while (!existsSync(place)) place = path.dirname(place)
  return place
}

/** Returns infinity for a file system that reports no size, as ramfs and some FUSE mounts do. */
export function freeBytesAt(directory: string): number {
  const { blocks, bavail, bsize } = statfsSync(nearestDirectory(directory))
  return blocks === 0 ? Number.POSITIVE_INFINITY : bavail * bsize
}

/** Adds up the sizes of the files. What cannot be listed, such as a volume's `lost+found`, counts as empty. */
export function bytesBelow(directory: string): number {
  try {
    return readdirSync(directory, { withFileTypes: true }).reduce((sum, entry) => {
      const place = path.join(directory, entry.name)
      return sum + (entry.isDirectory() ? bytesBelow(place) : lstatSync(place).size)
    }, 0)
  } catch {
    return 0
  }
}
