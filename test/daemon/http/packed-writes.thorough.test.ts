/** Line protocol that unpacks to more than `http.max-body-size`. */

import { gzipSync } from 'node:zlib'
import { expect, onTestFinished, test, vi } from 'vitest'
import type { HttpSettings } from '../../../src/daemon/http/http-settings.ts'
import { HyperbyteError, lengthOfWholeLines } from '../../../src/engine/index.ts'
import { scanLine } from '../../../src/engine/line-protocol/scan-line.ts'
import { openTestEngine } from '../../engine/open-test-engine.ts'
import { fc } from '../../support/fixed-random.ts'
import { openServerFor } from './open-test-server.ts'

/** The budget is smaller than the unpacked bodies, and makes pieces of about a megabyte. */
async function open(settings: Partial<HttpSettings> = {}) {
  const db = await openTestEngine()
  const { server, send } = await openServerFor(db.engine, {
    bodyBytesMax: 1_500_000,
    bodiesInFlightBytesMax: 2_500_000,
    ...settings,
  })
  onTestFinished(async () => {
    await server.close()
    await db.remove()
  })
  const post = async (body: Uint8Array, route = '/write?db=db') => {
    const { status, text } = await send('POST', route, { body, headers: { 'Content-Encoding': 'gzip' } })
    return `${status} ${text}`.trim()
  }
  return { db, send, post }
}

/** Each line has about 100 bytes, and two line breaks that do not end it. */
const linesOf = (count: number, first = 0) =>
  Array.from({ length: count }, (_, i) => `m,h=a v=1,s="x\\"\n${'y'.repeat(72)}\nz" ${first + i}\n`).join('')

test.each(['/write?db=db', '/api/v2/write?bucket=db', '/api/v3/write_lp?db=db'])('%s stores it all', async (route) => {
  const { db, post } = await open()
  const write = vi.spyOn(db.engine, 'write')
  expect(await post(gzipSync(linesOf(50_000)), route)).toBe('204')
  expect(write.mock.calls.length).toBeGreaterThan(2)
  expect(await db.ask('SELECT count(v), count(distinct(s)) FROM m')).toEqual(['m | time=0 count=50000 count_1=1'])
})

test('the refusals of all pieces are counted, and the earlier type wins', async () => {
  const { db, post } = await open()
  const body = `nonsense\n${linesOf(25_000)}m v=true 1\n${linesOf(25_000, 25_000)}m v=true 2`
  expect(await post(gzipSync(body))).toMatch(/^400 .*partial write: field type conflict.* dropped=2"/)
  expect(await db.ask('SELECT count(v) FROM m')).toEqual(['m | time=0 count=50000'])
})

test('a body that is refused whole stores nothing, and gives its memory back', async () => {
  const { db, post } = await open()
  const packed = gzipSync(linesOf(50_000))
  const damaged = Buffer.from(packed)
  damaged[damaged.length - 5] ^= 1
  expect(await post(gzipSync(linesOf(70_000)))).toMatch(/^413 .*may unpack to 6000000 bytes/)
  expect(await post(gzipSync(`${linesOf(20_000)}m s="${'x'.repeat(3_000_000)}`))).toMatch(/^413 .*one line/)
  expect(await post(damaged)).toMatch(/^400 .*invalid checksum/)
  expect(await post(packed.subarray(0, -100))).toMatch(/^400 .*unexpected EOF/)
  expect(await post(packed, '/api/v3/write_lp?db=db&accept_partial=false')).toMatch(/^413 .*accept_partial/)
  expect(await db.ask('SHOW MEASUREMENTS')).toEqual([])
  expect(await post(packed)).toBe('204')
})

test('a failure after the first piece claims neither that nothing is stored, nor that all is', async () => {
  const { db, post } = await open()
  vi.spyOn(db.engine, 'write')
    .mockResolvedValueOnce({ writtenCount: 1, rejectedCount: 0, message: null })
    .mockRejectedValueOnce(new HyperbyteError('unavailable', 'no quorum'))
  expect(await post(gzipSync(linesOf(50_000)))).toMatch(/^500 .*only a part of the points.*no quorum/)
})

test('a write that gets 504 has stored all its pieces, and has waited for the other nodes once', async () => {
  const { db, post } = await open()
  const store = db.engine.write.bind(db.engine)
  const write = vi.spyOn(db.engine, 'write').mockImplementation(async (request) => {
    const outcome = await store(request)
    if (request.consistency === 'one') return outcome
    throw new HyperbyteError('write-timeout', 'timeout: stored on 1 of the 2 nodes that the write needs')
  })
  expect(await post(gzipSync(linesOf(50_000)))).toMatch(/^504 .*stored on 1 of the 2/)
  expect(await db.ask('SELECT count(v) FROM m')).toEqual(['m | time=0 count=50000'])
  expect(write.mock.calls.filter(([{ consistency }]) => consistency !== 'one')).toHaveLength(1)
})

test('without max-body-size, only a body that is sent larger than the budget is refused', async () => {
  const { send, post } = await open({ bodyBytesMax: 0 })
  expect(await post(gzipSync(linesOf(70_000)))).toBe('204')
  expect((await send('POST', '/write?db=db', { body: linesOf(30_000) })).status).toBe(413)
})

test('a piece ends where a line of the whole body ends, and has the same lines', async () => {
  const endsOf = (body: Uint8Array) => {
    const ends: number[] = []
    for (let start = 0; start < body.length; start = ends.at(-1)!) ends.push(scanLine(body, start) + 1)
    return ends
  }
  const text = fc.string({ unit: fc.constantFrom(...'a =,"\\\n'), maxLength: 40, size: 'max' })
  const property = fc.property(text, fc.nat(40), (lines, cut) => {
    const body = Buffer.from(lines)
    const length = lengthOfWholeLines(body.subarray(0, cut))
    const later = endsOf(body.subarray(length)).map((end) => length + end)
    expect([...endsOf(body.subarray(0, length)), ...later]).toEqual(endsOf(body))
  })
  await fc.assert(property, { numRuns: 5000 })
})
