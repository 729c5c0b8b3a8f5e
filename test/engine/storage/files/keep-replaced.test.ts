import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { forgetReplaced } from '../../../../src/engine/storage/files/keep-replaced.js'

test.each([
  ['do not answer', null, 1],
  ['say that it was yesterday', Date.parse('2020-01-02'), 1],
  ['say so too', Date.parse('2020-01-09'), 0],
])('the own clock says that files were replaced long ago, and the other nodes %s', async (_, agreedMs, keptCount) => {
  const dataDir = await mkdtemp(path.join(tmpdir(), 'hyperbyte-test-'))
  onTestFinished(() => rm(dataDir, { recursive: true }))
  await mkdir(path.join(dataDir, 'replaced', '2020-01-01'), { recursive: true })
  await forgetReplaced(dataDir, Date.parse('2020-02-01'), async () => agreedMs)
  expect(await readdir(path.join(dataDir, 'replaced'))).toHaveLength(keptCount)
})
