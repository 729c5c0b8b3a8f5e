/**
 * Makes a directory and all missing directories above it. Node's own `recursive` option can retry forever: in /proc, or
 * below a mount point whose server is away, the system says "no such directory" although the parent exists. This function
 * throws the second such error.
 */

import { mkdirSync, statSync } from 'node:fs'
import { mkdir, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'

/** Mode of new directories; absent: the system's default. */
type Mode = number | undefined

/** Returns the directories that got a new entry. The caller syncs them when the entries must survive a power loss. */
export async function makeDirectory(path: string, mode?: Mode): Promise<string[]> {
  const directory = resolve(path)
  const above = dirname(directory)
  try {
    await mkdir(directory, mode)
    return [above]
  } catch (error) {
    if (await isDirectory(directory)) return []
    if (!isMissingAbove(error) || above === directory) throw error
  }
  const changed = await makeDirectory(above, mode)
  try {
    await mkdir(directory, mode)
  } catch (error) {
    // Another process may have made it meanwhile.
    if (!(await isDirectory(directory))) throw error
  }
  return [above, ...changed]
}

/** Runs `create`, which makes a file in `directory`. Makes the directory only when it is missing, which saves two system calls. */
export async function inDirectory(directory: string, create: () => Promise<void>): Promise<void> {
  try {
    await create()
  } catch (error) {
    if (!isMissingAbove(error)) throw error
    await makeDirectory(directory)
    await create()
  }
}

/** As `makeDirectory`, synchronously, for commands. */
export function makeDirectorySync(path: string, mode?: Mode): void {
  const directory = resolve(path)
  const above = dirname(directory)
  try {
    mkdirSync(directory, mode)
    return
  } catch (error) {
    if (isDirectorySync(directory)) return
    if (!isMissingAbove(error) || above === directory) throw error
  }
  makeDirectorySync(above, mode)
  try {
    mkdirSync(directory, mode)
  } catch (error) {
    if (!isDirectorySync(directory)) throw error
  }
}

function isMissingAbove(error: unknown): boolean {
  return (error as NodeJS.ErrnoException).code === 'ENOENT'
}

async function isDirectory(path: string): Promise<boolean> {
  return await stat(path).then(
    (facts) => facts.isDirectory(),
    () => false,
  )
}

function isDirectorySync(path: string): boolean {
  try {
    return statSync(path).isDirectory()
  } catch {
    return false
  }
}
