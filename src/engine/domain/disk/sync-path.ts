import { open } from 'node:fs/promises'

/** Syncs a file's content, or the names in a directory, to disk, so that they survive a power loss. */
export async function syncPath(path: string): Promise<void> {
  const handle = await open(path, 'r')
  try {
    await handle.sync()
  } finally {
    await handle.close()
  }
}
