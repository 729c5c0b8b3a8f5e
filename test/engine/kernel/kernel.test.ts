import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { digestOfInputs, STAMP } from '../../../scripts/build-kernel.mjs'

test('the kernel was compiled from its sources as they are now', () => {
  expect(readFileSync(STAMP, 'utf8')).toBe(digestOfInputs())
})
