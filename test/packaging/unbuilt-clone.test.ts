import { spawnSync } from 'node:child_process'
import { cpSync, mkdtempSync, realpathSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, test } from 'vitest'

// `npm install -g .` links a clone as it is.
test('a clone that is not built says what to run', () => {
  const clone = realpathSync(mkdtempSync(path.join(tmpdir(), 'hyperbyte-')))
  try {
    cpSync(new URL('../../bin', import.meta.url), path.join(clone, 'bin'), { recursive: true })
    const { status, stderr } = spawnSync(process.execPath, [path.join(clone, 'bin', 'run.js'), '--version'], {
      encoding: 'utf8',
    })
    expect(stderr).toBe(`hyperbyte: not built yet; run "npm install" in ${clone} first\n`)
    expect(status).toBe(1)
  } finally {
    rmSync(clone, { recursive: true })
  }
})
