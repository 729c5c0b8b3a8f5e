/**
 * Gives a test run one temporary folder, and removes it afterwards. The folder is in memory when the system has enough of
 * it. Tests then do not wait for each other's syncs. The tests of disk failures mount or simulate their own disks.
 */

import { chmodSync, mkdtempSync, readFileSync, rmSync, statfsSync } from 'node:fs'
import { freemem, tmpdir } from 'node:os'
import path from 'node:path'

const MEMORY = '/dev/shm'
const FREE_BYTES_MIN = 8 * 2 ** 30

export default function setup(): () => void {
  const isInMemory = process.env['TMPDIR'] === undefined && isMemoryUsable()
  const folder = mkdtempSync(path.join(isInMemory ? MEMORY : tmpdir(), 'hb-'))
  // Like /tmp: some tests run as another user.
  try {
    chmodSync(folder, 0o1777)
  } catch (error) {
    // exFAT has no modes.
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error
  }
  process.env['TMPDIR'] = folder
  // Each Node process would read all of them, which takes 70 ms. No test leaves this machine.
  delete process.env['NODE_EXTRA_CA_CERTS']
  return () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 })
}

function isMemoryUsable(): boolean {
  try {
    // Some tests run programs from their folder.
    if (readFileSync('/proc/mounts', 'utf8').match(/ \/dev\/shm \S+ \S*noexec/)) return false
    const { bavail, bsize } = statfsSync(MEMORY)
    return Math.min(bavail * bsize, freemem()) >= FREE_BYTES_MIN
  } catch {
    return false
  }
}
