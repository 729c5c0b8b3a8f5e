/**
 * What Linux tells about a process through /proc: memory, processor time, bytes written, and whether it owns the socket that listens on
 * a port. A process that has ended gives undefined.
 */
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'

export type ProcessUsage = {
  rssBytes: number
  peakRssBytes: number
  cpuSeconds: number
  mainThreadSeconds: number
  /** Whole pages that the process has sent to a disk. A file system in memory gives 0. */
  writtenBytes: number
}

/** Linux counts processor time for user space in hundredths of a second on every architecture Node supports. */
const TICKS_PER_SECOND = 100

export function readProcessUsage(pid: number): ProcessUsage | undefined {
  try {
    const memory = /VmHWM:\s+(\d+) kB\s+VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))
    const written = /^write_bytes: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'utf8'))
    if (memory === null) return undefined
    return {
      rssBytes: Number(memory[2]) * 1024,
      peakRssBytes: Number(memory[1]) * 1024,
      cpuSeconds: readCpuSeconds(`/proc/${pid}/stat`),
      mainThreadSeconds: readCpuSeconds(`/proc/${pid}/task/${pid}/stat`),
      writtenBytes: Number(written?.[1]),
    }
  } catch {
    return undefined
  }
}

/** Of all children of this process that have ended. */
export function readEndedChildrenSeconds(): number {
  return readCpuSeconds('/proc/self/stat', 16)
}

/** `field` has the user time, and the next one the system time. */
function readCpuSeconds(path: string, field = 14): number {
  const stat = readFileSync(path, 'utf8')
  // The second field is the command in parentheses and may hold spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return (Number(fields[field - 3]) + Number(fields[field - 2])) / TICKS_PER_SECOND
}

/** True when the socket listening on the TCP port belongs to this process. */
export function isListener(pid: number, port: number): boolean {
  return ownsSocket(pid, ({ local, state }) => state === LISTEN && local.endsWith(`:${portText(port)}`))
}

/** True when this process has the end of a TCP connection that is at `localPort`. */
export function ownsConnection(pid: number, ends: { localPort: number; remotePort: number }): boolean {
  return ownsSocket(pid, ({ local, remote }) => {
    return local.endsWith(`:${portText(ends.localPort)}`) && remote.endsWith(`:${portText(ends.remotePort)}`)
  })
}

type TcpSocket = { local: string; remote: string; state: string }

function ownsSocket(pid: number, isMeant: (socket: TcpSocket) => boolean): boolean {
  const sockets = new Set(
    ['/proc/net/tcp', '/proc/net/tcp6'].flatMap((table) =>
      readFileSync(table, 'utf8')
        .trimEnd()
        .split('\n')
        .slice(1)
        .map((line) => line.trim().split(/\s+/))
        .filter(([, local, remote, state]) => isMeant({ local: local!, remote: remote!, state: state! }))
        .map((columns) => `socket:[${columns[9]}]`),
    ),
  )
  try {
    return readdirSync(`/proc/${pid}/fd`).some((fd) => sockets.has(linkOf(`/proc/${pid}/fd/${fd}`)))
  } catch {
    return false
  }
}

const LISTEN = '0A'

function portText(port: number): string {
  return port.toString(16).toUpperCase().padStart(4, '0')
}

function linkOf(path: string): string {
  try {
    return readlinkSync(path)
  } catch {
    return ''
  }
}
