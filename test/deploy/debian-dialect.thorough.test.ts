/** The maintainer scripts of the Debian package, with `/etc` in a temporary folder and without the commands that change a machine. */

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

const read = (name: string) => readFileSync(new URL(`../../deploy/debian/${name}`, import.meta.url), 'utf8')
const SHIPPED = read('hyperbyte.toml')

/** `before` is null for a first installation. dpkg replaces a configuration that nobody has changed. */
function dialectAfter(before: string | null, isReplaced: boolean): string | undefined {
  const root = mkdtempSync(path.join(tmpdir(), 'hyperbyte-debian-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const file = path.join(root, 'etc/hyperbyte/hyperbyte.toml')
  const run = (name: string, ...args: string[]) => {
    const script = `getent() { :; }; install() { :; }\n${read(name).replace(/ \/(etc|run|var)\//g, ` ${root}/$1/`)}`
    execFileSync('sh', ['-c', script, name, ...args])
  }
  mkdirSync(path.dirname(file), { recursive: true })
  if (before !== null) writeFileSync(file, before)
  run('preinst', before === null ? 'install' : 'upgrade')
  if (isReplaced) writeFileSync(file, SHIPPED)
  run('postinst', 'configure', before === null ? '' : '0.3.0')
  expect(readdirSync(path.dirname(file))).toEqual(['hyperbyte.toml'])
  return /^dialect = "(\w+)"/m.exec(readFileSync(file, 'utf8'))?.[1]
}

test("a first installation chooses PostgreSQL's dialect, and an upgrade changes none", () => {
  expect(dialectAfter(null, true)).toBe('postgresql')
  expect(dialectAfter('[http]\n', true)).toBeUndefined()
  expect(dialectAfter('[http]\n', false)).toBeUndefined()
  expect(dialectAfter(SHIPPED, true)).toBe('postgresql')
  expect(dialectAfter('[postgres]\ndialect = "duckdb"\n', false)).toBe('duckdb')
})
