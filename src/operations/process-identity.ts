/**
 * Identifies the process that owns a lock, so that another process can tell whether it still runs. The process number
 * alone is not enough: the system uses numbers again, and each container counts from 1.
 */

import { createHmac } from 'node:crypto'
import { readFileSync, readlinkSync } from 'node:fs'
import { hostname, uptime } from 'node:os'

export interface ProcessIdentity {
  readonly host: string
  readonly pid: number
  /** Start time of the process in the system's ticks; null = not known. */
  readonly processStart: string | null
  /** The boot and the process namespace in which the number is valid; null = not known. */
  readonly space?: string | null
  /** A hash of the machine's ID, which outlasts a boot; null = not known. */
  readonly machine?: string | null
}

/**
 * `elsewhere`: the process belongs to another machine, another container or an earlier boot, and may still run or not.
 */
export type Liveness = 'running' | 'gone' | 'elsewhere'

export function ownIdentity(): ProcessIdentity {
  return {
    host: hostname(),
    pid: process.pid,
    processStart: processStartOf(process.pid),
    space: ownSpace(),
    machine: ownMachine(),
  }
}

export function livenessOf({ host, space = null, pid, processStart }: ProcessIdentity): Liveness {
  if (host !== hostname() || (space !== null && space !== ownSpace())) return 'elsewhere'
  if (!isAlive(pid)) return 'gone'
  const start = processStartOf(pid)
  return processStart !== null && start !== null && start !== processStart ? 'gone' : 'running'
}

/**
 * Whether a reboot of this machine has ended the process. Clones of a disk image may share the name and the ID, so the process's
 * last sign of life must also be from before this boot.
 */
export function isOfEarlierBoot({ host, machine, space }: ProcessIdentity, lastSeenMs: number): boolean {
  if (!machine || machine !== ownMachine() || host !== hostname()) return false
  const [boot, ownBoot] = [space, ownSpace()].map((each) => each?.split(' ')[0])
  return boot !== undefined && ownBoot !== undefined && boot !== ownBoot && lastSeenMs < Date.now() - uptime() * 1000
}

/** machine-id(5) asks programs to show only a keyed hash of the ID. */
function ownMachine(): string | null {
  try {
    const id = readFileSync('/etc/machine-id', 'latin1').trim()
    return /^[0-9a-f]{32}$/.test(id) ? createHmac('sha256', 'hyperbyte').update(id).digest('hex').slice(0, 32) : null
  } catch {
    return null
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EPERM'
  }
}

/** Containers may have the same host name, and each counts its processes from 1. */
function ownSpace(): string | null {
  try {
    const start = readFileSync('/proc/sys/kernel/random/boot_id', 'latin1').trim()
    return `${start} ${readlinkSync('/proc/self/ns/pid')}`
  } catch {
    return null
  }
}

/** The 22nd field of /proc/PID/stat; the second may hold spaces and ends with the last parenthesis. */
function processStartOf(pid: number): string | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')[19] ?? null
  } catch {
    return null
  }
}
