import { readdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { describeFailure } from '../../../src/cli/failure/describe-failure.ts'
import { findInfluxFiles } from '../../../src/operations/influx-files/find-influx-files.ts'
import type { InfluxPlace } from '../../../src/operations/influx-files/influx-files.ts'
import { fc } from '../../support/fixed-random.ts'
import {
  contentsOf,
  type Files,
  folderWith,
  legacyMeta,
  metaDb,
  portable,
  shardsOf,
  tarOf,
} from './make-influx-files.ts'

const [MON, TUE, WED] = ['20240101T000000Z', '20240102T000000Z', '20240103T000000Z']
const META = metaDb({ db: [1, 2] })
const FULL = await portable(MON, META, { 'db/1': { '1-1.tsm': 'a' }, 'db/2': { '1-1.tsm': 'x' } })
const SECOND = await portable(TUE, META, { 'db/1': { '2-1.tsm': 'b' }, 'db/2': {} })
const THIRD = await portable(WED, META, { 'db/1': { '1-1.tombstone': 't', '3-1.tsm': 'c' }, 'db/2': {} })

async function read(files: Files, more: Partial<InfluxPlace> = {}) {
  const found = await findInfluxFiles({ path: folderWith(files), ...more })
  const shards = await Promise.all(shardsOf(found).map((shard) => contentsOf(shard)))
  const damages = [...found.damages, ...shards.flatMap((shard) => shard.damages)].map(({ reason }) => reason)
  return { texts: shards.map(({ texts }) => texts.join(' ')), warnings: found.warnings.join('\n'), damages }
}

const failureOf = (files: Files, more: Partial<InfluxPlace> = {}) => read(files, more).then(() => null, describeFailure)
const below = (folder: string, files: Files): Files =>
  Object.fromEntries(Object.entries(files).map(([name, content]) => [`${folder}/${name}`, content]))

test('a backup is unpacked under names of our own, and leaves nothing behind', async () => {
  const files = await portable(MON, metaDb({ db: [1] }), {
    'db/1': { '../../../../1-1.tsm': 'a', '../../../../evil': 'e', 'index/0/MANIFEST': 'i', '2-1.tsm': 'b' },
  })
  expect(await read(files)).toEqual({ texts: ['a b'], warnings: '', damages: [] })
  const outer = folderWith({})
  const [shard] = shardsOf(await findInfluxFiles({ path: folderWith(files) }))
  const scratch = join(outer, 'scratch')
  await contentsOf(shard, scratch)
  await expect(shard.open({ scratch, signal: AbortSignal.abort() })).rejects.toThrow('aborted')
  expect(readdirSync(outer, { recursive: true })).toEqual(['scratch'])
})

test('a chain is laid over each other, in one folder or in several, and says that deleted points may return', async () => {
  const expected = {
    texts: ['a-t b c', 'x'],
    warnings: expect.stringMatching(/^several .* may come back[^\n]*$/),
    damages: [],
  }
  expect(await read({ ...FULL, ...SECOND, ...THIRD })).toEqual(expected)
  expect(await read({ ...below('z', FULL), ...below('y', SECOND), ...below('x', THIRD) })).toEqual(expected)
  expect((await read({ ...FULL, ...SECOND, ...THIRD }, { backup: TUE })).texts).toEqual(['a b', 'x'])
})

test('a chain without its full backup is named', async () => {
  expect(await read({ ...SECOND, ...THIRD })).toEqual({
    texts: ['b c'],
    warnings: expect.stringContaining('no backup has the oldest files of db/rp/1, db/rp/2'),
    damages: [expect.stringContaining('deletes for 1-1.tsm')],
  })
})

test('of several backups that look full the user chooses one, or all', async () => {
  const again = await portable(TUE, META, { 'db/1': { '1-2.tsm': 'compacted' }, 'db/2': { '1-1.tsm': 'x' } })
  const files = { ...FULL, ...again }
  expect(await failureOf(files)).toMatchObject({
    exit: 2,
    message: expect.stringContaining(`${MON} (looks full), ${TUE} (looks full)`),
    hint: expect.stringContaining(`--source-backup ${TUE}`),
  })
  expect(await read(files, { backup: MON })).toMatchObject({ texts: ['a', 'x'], warnings: '' })
  expect(await read(files, { backup: TUE })).toMatchObject({
    texts: ['compacted', 'x'],
    warnings: expect.stringContaining(MON),
  })
  expect((await read(files, { backup: `${MON}..${TUE}` })).texts).toEqual(['a compacted', 'x'])
  expect(await read(files, { backup: `${TUE}..${TUE}` })).toMatchObject({ texts: ['compacted', 'x'], warnings: '' })
  for (const backup of [WED, `${TUE}..${MON}`, `${WED}..${TUE}`])
    expect((await failureOf(files, { backup }))?.exit).toBe(6)
})

test('backups of time ranges keep their parts of one file', async () => {
  const early = await portable(MON, META, { 'db/1': { '1-1.tsm': 'a' }, 'db/2': { '1-1.tsm': 'first' } })
  const late = await portable(TUE, META, { 'db/1': {}, 'db/2': { '1-1.tsm': 'second' } })
  expect((await read({ ...early, ...late })).texts).toEqual(['a', 'first second'])
})

test('backups of single databases stand side by side, and a database without one is left out', async () => {
  const meta = metaDb({ a: [1], b: [2], c: [3] })
  const a = await portable(MON, meta, { 'a/1': { '1-1.tsm': 'a' } })
  const b = await portable(MON, meta, { 'b/2': { '1-1.tsm': 'b' } })
  expect(await read({ ...below('a', a), ...below('b', b) })).toEqual({
    texts: ['a', 'b'],
    warnings: 'these databases are not in the backup: c',
    damages: [],
  })
})

test('a shard that was dropped between two backups stays away', async () => {
  const later = await portable(TUE, metaDb({ db: [1] }), { 'db/1': {} })
  expect(await read({ ...FULL, ...later })).toMatchObject({
    texts: ['a'],
    warnings: expect.stringContaining('dropped: db/rp/2'),
  })
})

test('backups of two servers are never mixed', async () => {
  const files = { ...FULL, ...(await portable(TUE, metaDb({ db: [1] }, 8n), { 'db/1': { '2-1.tsm': 'other' } })) }
  expect((await failureOf(files))?.message).toContain('several servers')
  expect((await read(files, { backup: TUE })).texts).toEqual(['other'])
})

test('a legacy chain is read, although each shard has its own count and names have dots', async () => {
  const files = {
    'meta.00': legacyMeta(metaDb({ 'd.b': [1] })),
    'd.b.rp.00001.00': await tarOf({ '1-1.tsm': 'a' }),
    'meta.01': legacyMeta(metaDb({ 'd.b': [1, 2] })),
    'd.b.rp.00001.01': await tarOf({ '2-1.tsm': 'b' }),
    'd.b.rp.00002.00': await tarOf({ '1-1.tsm': 'x' }),
  }
  expect((await read(files)).texts).toEqual(['a b', 'x'])
  expect(await read(files, { backup: 'meta.00' })).toEqual({ texts: ['a'], warnings: '', damages: [] })
})

test('a legacy backup without -db has no shards, and is refused', async () => {
  expect(await failureOf({ 'meta.00': legacyMeta(META) })).toMatchObject({
    exit: 6,
    hint: expect.stringContaining('-portable'),
  })
})

test('a missing archive, manifest or meta file is named', async () => {
  const without = (name: string): Files => Object.fromEntries(Object.entries(FULL).filter(([key]) => key !== name))
  expect(await read(without(`${MON}.s1.tar.gz`))).toMatchObject({ texts: ['x'], damages: ['the archive is missing'] })
  expect((await failureOf(without(`${MON}.manifest`)))?.message).toContain('.manifest is missing')
  expect((await failureOf(without(`${MON}.meta`)))?.hint).toContain('--source-meta /dev/null')
  expect((await read(without(`${MON}.meta`), { metaPath: '/dev/null' })).texts).toEqual(['a', 'x'])
})

test('a cut archive keeps its whole files and is named', async () => {
  const tar = await tarOf({ '1-1.tsm': 'a', '2-1.tsm': 'b'.repeat(600) })
  const stored = gzipSync(tar, { level: 0 })
  const meta = metaDb({ db: [1] })
  const backup = await portable(MON, meta, { 'db/1': {} })
  for (const length of [0, 100, 512, 1024, 1100, 1536, 2000, 2560, 3000, 3072]) {
    const whole = ['a', 'b'.repeat(600)].slice(0, Number(length >= 1024) + Number(length >= 2560))
    const expected = { texts: [whole.join(' ')], damages: [expect.stringContaining('truncated or damaged')] }
    expect(await read({ 'meta.00': legacyMeta(meta), 'db.rp.00001.00': tar.subarray(0, length) })).toMatchObject(
      expected,
    )
    // 15 bytes precede the stored block.
    expect(await read({ ...backup, [`${MON}.s1.tar.gz`]: stored.subarray(0, 15 + length) })).toMatchObject(expected)
  }
})

test('a changed byte in an archive or a manifest is harmless, named or refused, and no file stays open', async () => {
  const content = { '1-1.tombstone': 't', '1-1.tsm': 'a'.repeat(40_000), '2-1.tsm': 'b' }
  const meta = metaDb({ db: [1] })
  const backup = await portable(MON, meta, { 'db/1': content })
  const legacy = { 'meta.00': legacyMeta(meta), 'db.rp.00001.00': await tarOf({ '1-1.tsm': 'a', '2-1.tsm': 'b' }) }
  const victims = fc.constantFrom<[Files, string]>(
    [backup, `${MON}.s1.tar.gz`],
    [backup, `${MON}.manifest`],
    [legacy, 'db.rp.00001.00'],
  )
  const openCount = readdirSync('/dev/fd').length
  const survives = fc.property(victims, fc.nat(), fc.integer({ min: 1, max: 255 }), async ([files, name], at, mask) => {
    const bytes = Buffer.from(files[name])
    bytes[at % bytes.length] ^= mask
    const outcome = await read({ ...files, [name]: bytes }).catch(describeFailure)
    if ('exit' in outcome) expect(outcome.isExpected).toBe(true)
    else if (outcome.damages.length > 0 || outcome.warnings !== '') return
    // A plain tar has no checksum of its contents, but TSM blocks have their own.
    else if (files === legacy) expect(outcome.texts).toHaveLength(1)
    else expect(outcome.texts).toEqual([`${content['1-1.tsm']}-t b`])
  })
  await fc.assert(survives, { numRuns: 200 })
  await expect.poll(() => readdirSync('/dev/fd').length).toBeLessThanOrEqual(openCount)
})

test('an archive that vanishes after the listing is named', async () => {
  const path = folderWith(FULL)
  const [shard] = shardsOf(await findInfluxFiles({ path }))
  rmSync(join(path, `${MON}.s1.tar.gz`))
  expect((await contentsOf(shard)).damages).toMatchObject([{ path: join(path, `${MON}.s1.tar.gz`) }])
})
