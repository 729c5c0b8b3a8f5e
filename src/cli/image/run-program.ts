/** Runs another program in place of this one, as `exec` does in a shell. */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { accessSync, constants, existsSync, statSync } from 'node:fs'
import { constants as system } from 'node:os'
import { delimiter, resolve } from 'node:path'

const FORWARDED = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT'] as const

export function findProgram(name: string): string | null {
  const folders = name.includes('/') ? [''] : (process.env['PATH'] ?? '').split(delimiter)
  return (
    folders.map((folder) => resolve(folder, name)).find((file) => existsSync(file) && statSync(file).isFile()) ?? null
  )
}

export async function runProgram(file: string, args: readonly string[]): Promise<void> {
  accessSync(file, constants.X_OK)
  // The shell also runs a script without a `#!` line, for which `execve` would abort the process.
  const words = ['-c', 'exec "$0" "$@"', file, ...args]
  const { execve } = process as { execve?: (file: string, args: string[], environment: NodeJS.ProcessEnv) => never }
  execve?.('/bin/sh', ['sh', ...words], process.env)
  // Node has no `execve` before 22.15.
  const child = spawn('/bin/sh', words, { stdio: 'inherit' })
  for (const signal of FORWARDED) process.on(signal, () => child.kill(signal))
  const [code, signal] = (await once(child, 'exit')) as [number | null, NodeJS.Signals]
  process.exitCode = code ?? 128 + system.signals[signal]
}
