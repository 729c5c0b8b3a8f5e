import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest'
import { openTestEngine } from '../../engine/open-test-engine.js'
import { openTestRepository, type TestRepository } from '../backup/open-test-repository.js'
import { restoreIntoServer } from './restore-into-server.js'

const REFUSAL = { kind: 'conflict', message: expect.stringContaining('has to start again') }

let repo: TestRepository
let set: string

beforeEach(async () => {
  repo = await openTestRepository()
  await repo.source.write('m v=1')
  set = (await repo.create()).manifest.id
})

afterEach(() => repo.remove())

test('a restore into a directory does not resume the stage of an earlier release, and keeps it', async () => {
  const stage = path.join(repo.folder, 'copy', 'restoring')
  const state = JSON.stringify({ set, atNs: null, history: [], isWhole: false })
  mkdirSync(stage, { recursive: true })
  writeFileSync(path.join(stage, 'restore.json'), state)
  await expect(repo.restore('copy')).rejects.toMatchObject(REFUSAL)
  expect(readFileSync(path.join(stage, 'restore.json'), 'utf8')).toBe(state)
})

test('a restore into a server does not resume the stage of an earlier release, and keeps it', async () => {
  const target = await openTestEngine()
  onTestFinished(() => target.remove())
  await target.write('old v=1')
  // The restore fails after its last change, so its stage stays.
  const options = { ifExists: 'replace', releaseSafeguard: () => Promise.reject(new Error('cut off')) } as const
  await expect(restoreIntoServer(target, repo, options)).rejects.toThrow('cut off')
  const stage = path.join(repo.folder, readdirSync(repo.folder).find((name) => name.startsWith('hyperbyte-restore-'))!)
  writeFileSync(path.join(stage, 'begun'), JSON.stringify({ copy: 'nowhere', replaced: ['db'] }))
  const before = readdirSync(stage, { recursive: true })
  await expect(restoreIntoServer(target, repo, { ifExists: 'replace' })).rejects.toMatchObject(REFUSAL)
  expect(readdirSync(stage, { recursive: true })).toEqual(before)
})
