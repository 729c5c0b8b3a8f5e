/**
 * A temporary folder of one test, with the small disks that are mounted in it and the processes that are started for it. All of
 * it is gone after `close()`, and also when the test's process is killed: `clean-up.sh` waits for the end of this process.
 */

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

const CLEAN_UP = fileURLToPath(new URL('clean-up.sh', import.meta.url))

export interface Place {
  readonly folder: string
  /** For every process that is started here: `clean-up.sh` finds it by this. */
  readonly environment: Readonly<Record<string, string>>
  makeFolder(name: string): string
  close(): Promise<void>
}

/** HYPERBYTE_FAULTS_KEEP=1 leaves the folder, to look at what a failed test has left. */
export function openPlace(name: string, parent = tmpdir()): Place {
  const folder = mkdtempSync(path.join(parent, `hyperbyte-faults-${name}-`))
  const args = process.env['HYPERBYTE_FAULTS_KEEP'] === '1' ? [folder, 'keep'] : [folder]
  const cleanUp = spawn(CLEAN_UP, args, { detached: true, stdio: ['pipe', 'ignore', 'inherit'] })
  const isClean = once(cleanUp, 'exit')
  return {
    folder,
    environment: { FAULTS_PLACE: folder },
    makeFolder(name) {
      const made = path.join(folder, name)
      mkdirSync(made, { recursive: true })
      return made
    },
    async close() {
      cleanUp.stdin.end()
      await isClean
    },
  }
}

export function run(command: string, ...args: string[]): void {
  const { status, stderr, error } = spawnSync(command, args, { encoding: 'utf8' })
  if (status !== 0) throw new Error(`${command} ${args.join(' ')}: ${error?.message ?? stderr}`)
}

export function mountMemory(folder: string, size: string): void {
  run('mount', '-t', 'tmpfs', '-o', `size=${size}`, 'tmpfs', folder)
}

/** `file` takes all that is left, to the last byte. Another call takes what has become free since. */
export function fillDisk(file: string): void {
  spawnSync('sh', ['-c', 'cat /dev/zero >> "$1"', 'sh', file])
}
