/** Finds the SQL processes of a server, and what they leave behind. Only for Linux. */

import { readdirSync, readFileSync } from 'node:fs'

/** A field of /proc/PID/status, such as `VmRSS` in KiB. 0 when the process has ended. */
export function statusOf(pid: number, field: string): number {
  return Number(new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(readProc(pid, 'status'))?.[1] ?? 0)
}

export function sqlChildrenOf(server: number): number[] {
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger)
  return all.filter((pid) => isSqlProcess(pid) && statusOf(pid, 'PPid') === server)
}

/** False as soon as it has died, also before its parent has noticed. */
export function isSqlProcess(pid: number): boolean {
  return readProc(pid, 'cmdline').includes('sql-process.js')
}

export function hasLoadedDuckdb(pid: number): boolean {
  return readProc(pid, 'maps').includes('/libduckdb.so')
}

/** A process may end at any moment. */
export function signalSqlChildren(server: number, signal: NodeJS.Signals): number {
  const children = sqlChildrenOf(server)
  for (const pid of children) {
    try {
      process.kill(pid, signal)
    } catch {}
  }
  return children.length
}

export function spillFoldersIn(dataDir: string): string[] {
  return readdirSync(dataDir).filter((name) => name.startsWith('tmp.sql'))
}

function readProc(pid: number, name: string): string {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch {
    return ''
  }
}
