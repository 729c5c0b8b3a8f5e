import { expect, test } from 'vitest'
import { CONDITIONS, frameText, HOST, press } from '../open-top.ts'

const live = CONDITIONS.healthy({})

test.each([
  ['a lost connection', CONDITIONS.error({})],
  ['a refused login', { ...live, connection: { kind: 'denied', host: HOST, reason: 'no' } }],
  ['an old sample', { ...live, nowMs: live.nowMs + 60_000 }],
])('with %s, the dashboard does not say that all is well', (_, state) => {
  expect(frameText(live)).toContain('nothing needs attention')
  expect(frameText(state)).toContain('its health is unknown')
  expect(frameText(press(state, 'n').state)).not.toMatch(/nothing needs attention|healthy/)
})
