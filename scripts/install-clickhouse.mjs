// Puts a real ClickHouse into build/clickhouse, for tests and the benchmark: the npm package chdb of ClickHouse's makers (540 MB), and a
// small C program that runs it as a server. Does nothing when both are up to date.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import path from 'node:path'
import { ROOT } from './prepare.mjs'

const VERSION = '3.4.0'
const folder = path.join(ROOT, 'build', 'clickhouse')
const program = path.join(folder, 'clickhouse-local')
const source = path.join(ROOT, 'test', 'clickhouse', 'clickhouse-local.c')

if (!existsSync(program) || statSync(program).mtimeMs < statSync(source).mtimeMs) {
  console.error('installing ClickHouse …')
  const run = (command, ...args) => execFileSync(command, args, { stdio: ['ignore', 2, 2] })
  mkdirSync(folder, { recursive: true })
  run(
    'npm',
    'install',
    '--prefix',
    folder,
    '--ignore-scripts',
    '--no-audit',
    '--no-fund',
    '--loglevel=error',
    `chdb@${VERSION}`,
  )
  const platforms = path.join(folder, 'node_modules', '@chdb')
  const library = path.join(platforms, readdirSync(platforms)[0])
  run('cc', source, '-o', program, `-L${library}`, '-lchdb', `-Wl,-rpath,${library}`)
}
