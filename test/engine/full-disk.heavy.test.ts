/** A disk that is full for good, on a small tmpfs: the database starts, answers, gives room back and takes rows again. */

import { spawnSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { copyFile, readdir, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, afterEach, expect, onTestFinished, test } from 'vitest'
import { isOldWal } from '../../src/engine/wal/wal-folder.ts'
import { copyRunning } from '../support/copy-running.ts'
import { needs } from '../support/needs.ts'
import { openAt, type TestEngine } from './open-test-engine.ts'
import { makeOldWal } from './wal/make-old-wal.ts'

const ROWS_PER_WRITE = 50
const TEXT_BYTES = 3000
const WRITES_MAX = 2000
const DROPS = ['DROP DATABASE old', 'DROP MEASUREMENT m', 'DROP SERIES FROM m', 'DELETE FROM m']
const MANY_DATABASES = 60
/** Enough for the registry, not for the log. */
const FREE_BYTES = 2 ** 17

const DISK_MIB = 24
const LARGE_DISK_MIB = 48

const disk = mkdtempSync(path.join(tmpdir(), 'hyperbyte-full-'))
const ballast = path.join(disk, 'ballast')
const isMounted = spawnSync('mount', ['-t', 'tmpfs', '-o', `size=${DISK_MIB}m`, 'tmpfs', disk]).status === 0

afterEach(async () => {
  for (const name of await readdir(disk)) await rm(path.join(disk, name), { recursive: true })
})

afterAll(() => {
  if (isMounted) spawnSync('umount', ['-l', disk])
  rmSync(disk, { recursive: true, force: true })
})

needs('mount').describe('on a full disk', () => {
  test.each(DROPS)('the database starts, and %s makes room for rows', async (statement) => {
    const dataDir = path.join(disk, 'data')
    let db = await openAt(dataDir, {})
    await db.ask('CREATE DATABASE old', '')
    await db.ask('CREATE DATABASE new', '')
    const written = await fill(db)
    expect(written).toBeGreaterThan(0)
    db = await db.reopen()
    expect(await db.ask('SELECT count(v) FROM m', 'old')).toEqual([`m | time=0 count=${written}`])
    await expect(db.write('m v=1 1', 'new')).rejects.toMatchObject({ code: 'no-space' })
    await db.ask(statement, 'old')
    await db.write('m v=1 1', 'new')
    db = await db.reopen()
    expect(await db.ask('SELECT v FROM m', 'new')).toEqual(['m | time=1 v=1'])
    expect(await bytesOf(dataDir)).toBeLessThan(4 * 2 ** 20)
    await db.engine.close()
    await rm(dataDir, { recursive: true })
  })

  test.each(DROPS)('with a few free pages and no reserve the database starts, and %s makes room', async (statement) => {
    const dataDir = await makeUnreserved(0)
    fillUp()
    await truncate(ballast, (await stat(ballast)).size - FREE_BYTES)
    const db = await openAt(dataDir, {})
    expect(await db.ask('SELECT count(v) FROM m', 'old')).toEqual(['m | time=0 count=3'])
    await expect(db.write('m v=1 1', 'new')).rejects.toMatchObject({ code: 'no-space' })
    await db.ask(statement, 'old')
    await db.write('m v=1 1', 'new')
    const again = await db.reopen()
    expect(await again.ask('SELECT v FROM m', 'new')).toEqual(['m | time=1 v=1'])
    expect(await again.ask('SELECT v FROM m', 'old').catch((error) => [error.message])).toEqual(
      statement.startsWith('DROP DATABASE') ? ['database not found: old'] : [],
    )
    await again.remove()
  })

  test.each([
    ['other nodes', { keptLogBytesMax: 2 ** 30 }],
    ['a change feed without limits', { changeFeed: { ageMsMax: Infinity, byteCountMax: Infinity } }],
  ])('records that are kept for %s give their space back before rows are refused', async (_, options) => {
    resize(LARGE_DISK_MIB)
    // A merge needs room for a copy of its files, at a moment that the test does not choose.
    const db = await openAt(path.join(disk, 'data'), { ...options, hasMaintenance: false })
    onTestFinished(() => db.engine.close())
    await db.ask('CREATE DATABASE old', '')
    // Files and records take more than the whole disk together.
    for (let mib = 0; mib < (LARGE_DISK_MIB * 5) / 8; mib++) {
      await db.write(`m v=1,text="${randomBytes(0.75 * 2 ** 20).toString('base64')}" ${mib}`, 'old')
      await db.engine.flush()
    }
    expect(db.engine.replica.keptLogByteCount).toBeLessThan((LARGE_DISK_MIB / 4) * 2 ** 20)
    await db.remove()
    resize(DISK_MIB)
  })

  test.each(['DROP DATABASE old', 'DELETE FROM m'])(
    '%s makes room at once when the rows are still in the WAL',
    async (statement) => {
      const db = await openAt(path.join(disk, 'data'), {})
      await db.ask('CREATE DATABASE new', '')
      for (let round = 1; round <= 8; round++) {
        await db.ask('CREATE DATABASE old', '')
        await db.write(`m text="${randomBytes(3 * 2 ** 20).toString('base64')}" 1`, 'old')
        await db.ask(statement, 'old')
        await db.write(`m round=${round} ${round}`, 'new')
      }
      expect(await db.ask('SELECT count(round) FROM m', 'new')).toEqual(['m | time=0 count=8'])
      await db.remove()
    },
  )

  test('a disk that fills at once takes as many rows as without records for other nodes', async () => {
    const counts: number[] = []
    for (const keptLogBytesMax of [0, 2 ** 30]) {
      const db = await openAt(path.join(disk, 'data'), { keptLogBytesMax })
      await db.ask('CREATE DATABASE old', '')
      await db.ask('CREATE DATABASE new', '')
      counts.push(await fill(db))
      await db.ask('DROP DATABASE old', '')
      await db.write('m v=1 1', 'new')
      await db.remove()
    }
    expect(counts[1]).toBeGreaterThan(0.8 * counts[0])
  })

  test('a delete of single rows for which there is no room stays in force', async () => {
    const dataDir = await makeUnreserved(0)
    fillUp()
    await truncate(ballast, (await stat(ballast)).size - FREE_BYTES)
    let db = await openAt(dataDir, {})
    await db.ask('DELETE FROM m WHERE time = 2', 'old')
    expect(await db.ask('SELECT count(v) FROM m', 'old')).toEqual(['m | time=0 count=2'])
    db = await db.reopen()
    expect(await db.ask('SELECT count(v) FROM m', 'old')).toEqual(['m | time=0 count=2'])
    await db.ask('DROP MEASUREMENT m', 'old')
    await db.write('m v=1 1', 'new')
    await db.remove()
  })

  test.each(['a DROP', 'free space'])(
    'an old WAL without room for its conversion answers queries, until %s',
    async (remedy) => {
      const dataDir = path.join(disk, 'data')
      const running = await openAt(path.join(disk, 'running'), {})
      await running.ask('CREATE DATABASE old; CREATE DATABASE new', '')
      await running.write('m v=1 1', 'new')
      for (const time of [1, 2, 3])
        await running.write(`m v=1,text="${randomBytes(2 ** 19).toString('hex')}" ${time}`, 'old')
      copyRunning(running.dataDir, dataDir, (name) => !name.includes('reserve'))
      await running.remove()
      await makeOldWal(path.join(dataDir, 'wal'))
      fillUp()
      await truncate(ballast, (await stat(ballast)).size - FREE_BYTES)
      let db = await openAt(dataDir, {})
      onTestFinished(() => db.engine.close())
      db = await db.reopen()
      expect(isOldWal(path.join(dataDir, 'wal'))).toBe(true)
      expect(await db.ask('SELECT count(v) FROM m', 'old')).toEqual(['m | time=0 count=3'])
      await expect(db.write('m v=2 2', 'new')).rejects.toMatchObject({ code: 'no-space' })
      await (remedy === 'a DROP' ? db.ask('DROP DATABASE old', '') : rm(ballast))
      await expect.poll(() => db.write('m v=2 2', 'new').catch(String)).toBeUndefined()
      expect(isOldWal(path.join(dataDir, 'wal'))).toBe(false)
      db = await db.reopen()
      expect(await db.ask('SELECT sum(v) FROM m', 'new')).toEqual(['m | time=0 sum=3'])
      expect(await db.ask('SELECT count(v) FROM m', 'old').catch((error) => [error.message])).toEqual([
        remedy === 'a DROP' ? 'database not found: old' : 'm | time=0 count=3',
      ])
      await db.engine.close()
    },
  )

  test('a start removes what a killed server was writing when it needs the room', async () => {
    const dataDir = await makeUnreserved(MANY_DATABASES)
    const orphan = path.join(dataDir, 'data', 'half.parquet.tmp')
    await writeFile(orphan, new Uint8Array(2 ** 20))
    fillUp()
    const db = await openAt(dataDir, {})
    expect(await db.ask('SELECT count(v) FROM m', 'old')).toEqual(['m | time=0 count=3'])
    await expect(stat(orphan)).rejects.toThrow('ENOENT')
    await db.remove()
  })

  test('a start that finds no room says which file to move, and that is a way out', async () => {
    const dataDir = await makeUnreserved(MANY_DATABASES)
    fillUp()
    const refusal = await openAt(dataDir, {}).catch((error) => error)
    expect(refusal).toMatchObject({ code: 'no-space' })
    const [, file] =
      /needs \d+ more bytes to start.* or move (\S+\.parquet) to another disk/.exec(refusal.message) ?? []
    const elsewhere = path.join(tmpdir(), `${path.basename(disk)}.parquet`)
    await copyFile(file, elsewhere)
    await rm(file)
    const db = await openAt(dataDir, {})
    await db.ask('DROP MEASUREMENT m', 'old')
    await db.write('m v=1 1', 'new')
    await db.remove()
    await rm(elsewhere)
  })
})

/**
 * What a killed server of the released version leaves: rows in a file, rows in the log, and no reserve. Each database more makes
 * the registry's log longer.
 */
async function makeUnreserved(databaseCount: number): Promise<string> {
  const [running, dataDir] = [path.join(disk, 'running'), path.join(disk, 'data')]
  const db = await openAt(running, {})
  await db.ask('CREATE DATABASE old', '')
  await db.ask('CREATE DATABASE new', '')
  for (let i = 0; i < databaseCount; i++) await db.ask(`CREATE DATABASE db${i}`, '')
  await db.write(`m v=1,text="${randomBytes(3 * 2 ** 20).toString('base64')}" 1`, 'old')
  await db.engine.flush()
  await db.write(`m v=1,text="${randomBytes(2 ** 19).toString('base64')}" 2\nm v=1 3`, 'old')
  copyRunning(running, dataDir)
  await db.remove()
  await rm(path.join(dataDir, 'reserve'))
  return dataDir
}

function resize(mib: number): void {
  spawnSync('mount', ['-o', `remount,size=${mib}m`, disk])
}

/** To the last byte. */
function fillUp(): void {
  spawnSync('sh', ['-c', 'cat /dev/zero > "$1"', 'sh', ballast])
}

/** Until the disk refuses rows also after everything was tried to make room for them. Returns how many it has. */
async function fill(db: TestEngine): Promise<number> {
  let time = 0
  let refusedAt = -1
  for (let i = 0; i < WRITES_MAX; i++) {
    const text = (): string => randomBytes(TEXT_BYTES).toString('base64')
    const lines = Array.from({ length: ROWS_PER_WRITE }, (_, row) => `m v=1,text="${text()}" ${time + row}`)
    const isTaken = await db.write(lines.join('\n'), 'old').then(
      () => true,
      () => false,
    )
    if (isTaken) time += ROWS_PER_WRITE
    else if (refusedAt === time) break
    else {
      refusedAt = time
      // What maintenance does each second.
      await db.ask('DROP MEASUREMENT nothing', 'new').catch(() => {})
    }
  }
  return time
}

async function bytesOf(directory: string): Promise<number> {
  let sum = 0
  for (const name of await readdir(directory, { recursive: true })) {
    const facts = await stat(path.join(directory, name))
    if (facts.isFile()) sum += facts.size
  }
  return sum
}
