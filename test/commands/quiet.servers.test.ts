/** What cron hears: `-q` prints nothing after an ordinary run, and a warning after a surprising one. */

import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { beforeEach, expect, test, vi } from 'vitest'
import BackupCopy from '../../src/commands/backup/copy.ts'
import BackupCreate from '../../src/commands/backup/create.ts'
import BackupPrune from '../../src/commands/backup/prune.ts'
import BackupVerify from '../../src/commands/backup/verify.ts'
import Import from '../../src/commands/import.ts'
import Restore from '../../src/commands/restore.ts'
import { openServerFor } from '../daemon/http/open-test-server.ts'
import { openTestEngine, TEST_NOW_NS, type TestEngine } from '../engine/open-test-engine.ts'
import { runInProcess } from './run-in-process.ts'

const SILENT = { exit: 0, stdout: '', stderr: '' }

let folder: string
let database: TestEngine
let host: string
let minute: bigint

beforeEach(async () => {
  folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-quiet-'))
  minute = 0n
  database = await openTestEngine({ nowNs: () => TEST_NOW_NS + minute * 60_000_000_000n })
  const { server } = await openServerFor(database.engine)
  host = server.url
  return async () => {
    vi.restoreAllMocks()
    await server.close()
    await database.remove()
    rmSync(folder, { recursive: true })
  }
})

const at = (name: string) => path.join(folder, name)

function quietly(command: Parameters<typeof runInProcess>[0], ...argv: string[]) {
  return runInProcess(command, '--repo', at('repo'), '-q', ...argv)
}

/** Each backup is a minute after the one before: at 22:14:20, 22:15:20, … */
function backup(repo = 'repo') {
  minute++
  return runInProcess(BackupCreate, '--repo', at(repo), '-H', host, '-q')
}

function warned(text: string | RegExp, exit = 0) {
  return { exit, stdout: '', stderr: expect.stringMatching(text) }
}

test('a backup refuses a place whose repository has gone, until --new-repo', async () => {
  expect([await backup(), await backup(), await backup('other')]).toMatchObject([SILENT, SILENT, SILENT])
  rmSync(at('repo'), { recursive: true })
  const refusal = /repo has no repository, although this server's backup 20231114T221520Z/
  await expect(backup()).rejects.toThrow(refusal)
  await expect(quietly(BackupCreate, '-H', host, '--log')).rejects.toThrow(refusal)
  expect(existsSync(at('repo'))).toBe(false)
  expect(await quietly(BackupCreate, '-H', host, '--new-repo')).toMatchObject(SILENT)
  expect(await backup()).toMatchObject(SILENT)
})

test('a backup warns when the server cannot note it', async () => {
  vi.spyOn(database.engine.backups, 'add').mockRejectedValue(new Error('no room'))
  expect(await backup()).toMatchObject(warned('the server could not record this backup'))
})

test('a prune warns when it removes nothing for lack of --yes', async () => {
  await backup()
  expect(await quietly(BackupPrune, '--keep-last', '1')).toMatchObject(SILENT)
  await backup()
  expect(await quietly(BackupPrune, '--keep-last', '1')).toMatchObject(warned('add --yes to remove 1 backup and'))
  expect(await quietly(BackupPrune, '--keep-last', '1', '--yes')).toMatchObject(SILENT)
})

test('copy refuses a place whose copy has gone, and copy and verify fail on a repository without sets', async () => {
  const copy = (...more: string[]) => quietly(BackupCopy, '--to', at('far'), ...more)
  await backup()
  expect(await copy()).toMatchObject(SILENT)
  await backup()
  expect([await copy(), await quietly(BackupVerify)]).toMatchObject([SILENT, SILENT])
  rmSync(at('far'), { recursive: true })
  for (const more of [[], ['--set', 'latest'], ['--dry-run']])
    await expect(copy(...more)).rejects.toMatchObject({
      kind: 'conflict',
      hint: expect.stringContaining('mount its disk'),
    })
  expect(existsSync(at('far'))).toBe(false)
  expect([await copy('--new-repo'), await copy()]).toMatchObject([SILENT, SILENT])
  for (const lost of ['far', 'repo/copies']) rmSync(at(lost), { recursive: true })
  expect(await copy()).toMatchObject(warned('far had none of the 2 backups'))
  rmSync(at('repo/sets'), { recursive: true })
  const failure = { message: expect.stringContaining('has no backups, so nothing was'), exit: 'missing' }
  await expect(copy()).rejects.toMatchObject(failure)
  await expect(quietly(BackupVerify)).rejects.toMatchObject(failure)
})

test('a restore names the moment that it reached when that is earlier than asked', async () => {
  const restoreAt = (time: string) => quietly(Restore, '--at', `2023-11-14T${time}Z`, '--into', at(time))
  await backup()
  await database.write('m v=1 1')
  await database.engine.flush()
  await backup()
  await backup()
  const warning = /earlier moment, 2023-11-14T22:14:20.* up to 2023-11-14T22:15:00.*--log saves it/
  expect(await restoreAt('22:15:00')).toMatchObject(warned(warning))
  expect(await restoreAt('22:16:00')).toMatchObject(SILENT)
  expect(await restoreAt('23:00:00')).toMatchObject(warned('earlier moment, 2023-11-14T22:16:20'))
})

test('a restore counts the rows of the WAL, and warns of a database that it removes', async () => {
  await database.write(Array.from({ length: 900 }, (_, i) => `m v=1 ${i}`).join('\n'))
  await backup()
  await database.ask('CREATE DATABASE later')
  await backup()
  const { stdout, document } = await runInProcess(Restore, '--repo', at('repo'), '--into', at('copy'))
  expect(stdout).toContain(': 900 rows in 0 files, 0 B, and 2 records of the WAL')
  expect(document).toMatchObject({ rows: '900', rows_exact: true })
  const older = await quietly(Restore, '--set', '20231114T221420Z', '--into', at('copy'), '--if-exists', 'replace')
  expect(older).toMatchObject(warned('removed the database later'))
})

test('a restore into a server warns of rows that are older than their policy keeps', async () => {
  await database.ask('CREATE DATABASE brief WITH DURATION 1h')
  await database.write(`m v=1 ${TEST_NOW_NS}`, 'brief')
  await backup()
  minute += 600n
  const restored = await quietly(Restore, '-H', host, '-d', 'brief', '--to-database', 'again', '--temp-dir', folder)
  expect(restored).toMatchObject(warned('left out 1 row older', 3))
})

test('an import prints its summary only when it has skipped something', async () => {
  const importLines = (text: string) => {
    writeFileSync(at('a.lp'), text)
    return runInProcess(Import, at('a.lp'), '-H', host, '-d', 'db', '-q')
  }
  expect(await importLines('m v=1 1\n')).toMatchObject(SILENT)
  expect(await importLines('m v=2 2\nm v="x" 3\n')).toMatchObject(warned(/^imported 1 /m, 3))
})
