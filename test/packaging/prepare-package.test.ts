import { spawnSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

test.each([
  ['packing fails', { npm_command: 'pack' }, 1, 'run "npm ci" first'],
  ['publishing fails', { npm_command: 'publish' }, 1, 'run "npm ci" first'],
  ['installing a git address fails', { npm_command: 'install', _PACOTE_NO_PREPARE_: 'git+file:///a' }, 1, 'npm pack'],
  ['installing the packages of a built clone goes on', { npm_command: 'ci' }, 0, 'not built'],
])('without the compiler, %s', (_name, env, status, text) => {
  const clone = mkdtempSync(path.join(tmpdir(), 'hyperbyte-'))
  onTestFinished(() => rmSync(clone, { recursive: true }))
  const script = path.join(clone, 'prepare-package.mjs')
  copyFileSync(new URL('../../scripts/prepare-package.mjs', import.meta.url), script)
  const ran = spawnSync(process.execPath, [script], { env, encoding: 'utf8' })
  expect(ran).toMatchObject({ status, stderr: expect.stringContaining(text) })
})
