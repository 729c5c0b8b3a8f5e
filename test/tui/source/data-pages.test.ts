/** The pages of the data view that read points, from the keys to a real server and back to the screen. */

import { afterAll, beforeAll, expect, test } from 'vitest'
import { step } from '../../../src/tui/model/step.ts'
import type { TopState } from '../../../src/tui/model/top-state.ts'
import { ServerSampleSource } from '../../../src/tui/source/server-source.ts'
import { openServerFor } from '../../daemon/http/open-test-server.ts'
import { openTestEngine } from '../../engine/open-test-engine.ts'
import { frameText, freshState, press, sampleEvent } from '../open-top.ts'

const HOUR = 3600
const NOW_MS = Date.now()
const ago = (seconds: number) => BigInt(NOW_MS - seconds * 1000) * 1_000_000n
const times = (count: number, line: (i: number) => string) => Array.from({ length: count }, (_, i) => line(i))

let source: ServerSampleSource
let measurements: TopState
let close: () => Promise<void>

async function type(from: TopState, keys: string): Promise<TopState> {
  let state = from
  for (const key of keys.split(' ')) {
    const pressed = press(state, key)
    state = pressed.state
    for (const effect of pressed.effects) {
      if (effect.kind !== 'fetch-detail') continue
      const answer = await source.detail(effect.request, new AbortController().signal)
      state = step(state, { kind: 'detail', request: effect.request, answer }).state
    }
  }
  return state
}

const screenOf = async (measurement: string, keys: string) =>
  frameText(await type(measurements, `/ ${[...measurement].join(' ')} enter ${keys}`))

beforeAll(async () => {
  const db = await openTestEngine()
  const lines = [
    ...times(600, (i) => `air,room=attic °C=${{ 300: 850, 301: -40 }[i] ?? 20} ${ago(i + 1)}`),
    `air,room=o'd\\ "x" °C=5,note="a" ${ago(49 * HOUR)}`,
    `air °C=7 ${ago(3 * HOUR)}`,
    ...times(50, (i) => `fleet,id=${i} v=${i === 49 ? 999 : i}i ${ago(HOUR)}`),
    `door open=true ${ago(60 * 24 * HOUR)}`,
    `door open=false ${ago(-2 * HOUR)}`,
  ]
  await db.write(lines.join('\n'))
  const { server } = await openServerFor(db.engine)
  source = new ServerSampleSource({
    hosts: [`http://127.0.0.1:${server.address.port}`],
    credentials: { kind: 'none' },
    timeoutMs: 60_000,
    authorityPem: null,
    isCertificateChecked: true,
    unixSocket: null,
  })
  const fresh = freshState({ columns: 80, rows: 24, view: 'data', settings: { isReadOnly: true } })
  measurements = await type(step(fresh, sampleEvent((await source.sample(60_000)).sample)).state, 'enter enter')
  close = async () => {
    await source.close()
    await server.close()
    await db.remove()
  }
})

afterAll(() => close())

test.each(['c', 'c w', 'c w w', 'c w w w', 'c w w w w'])(
  'after the keys %s, the chart has both spikes',
  async (keys) => {
    expect(await screenOf('air', `enter ${keys}`)).toMatch(/room=attic +min +-40 +max +850 +last +20\n/)
  },
)

test('with more series than colours, the chart has the extremes of all', async () => {
  expect(await screenOf('fleet', 'enter c')).toMatch(
    /lowest of all series +min +0 .*\n.*highest of all series .* max 999/,
  )
})

test('series are listed by their silence, and can be sorted by their age', async () => {
  expect(await screenOf('air', 'a')).toMatch(/room=o'd "x" .* 2d01h\n \(no tags\) .* 3h0\dm\n room=attic /)
  expect(await screenOf('air', 'a s s s S')).toMatch(/room=attic .*\n \(no tags\) .*\n room=o'd/)
  expect(await screenOf('door', 'a')).toMatch(/ in [12]h\d\dm\n/)
})

test('the chart of one series has no other, whatever its tags are', async () => {
  const legendOf = (screen: string) => screen.match(/min .*/g)
  expect(legendOf(await screenOf('air', 'a down enter G c'))).toEqual(['min 7  max 7  last 7'])
  expect(legendOf(await screenOf('air', 'a enter G enter w'))).toEqual(['min 5  max 5  last 5'])
})

test('a page without a chart says why', async () => {
  expect(await screenOf('air', 'a enter G c')).toContain('no points in this range: the newest point was at')
  expect(await screenOf('air', 'enter down enter')).toContain('a string field cannot be drawn')
})

test('the range of all points has old and future ones', async () => {
  expect(await screenOf('door', 'enter c w w w')).toContain('min 0  max 1  last 0')
})
