import { expect, test } from 'vitest'
import { writeFloat, writeInt64, writeUint64 } from '../../../../src/engine/domain/text/write-number.js'
import { fc } from '../../../support/fixed-random.js'
import { Random } from '../../../support/random.js'
import { repetitions } from '../../../support/repetitions.js'
import { SEED } from '../../../support/seed.js'

const bytes = Buffer.alloc(64)

function floatText(value: number): string {
  return bytes.toString('latin1', 0, writeFloat(bytes, 0, value))
}

/** JavaScript's shortest text is Go's, except for the sign of zero. */
function expected(value: number): string {
  return Object.is(value, -0) ? '-0' : String(value)
}

test('any float has the shortest text that reads back', async () => {
  await fc.assert(
    fc.property(fc.double({ noNaN: true, noDefaultInfinity: true }), (value) => floatText(value) === expected(value)),
  )
})

test('decimals with few digits take the short way to the same text', async () => {
  const decimal = fc.tuple(fc.integer({ min: -999_999_999, max: 999_999_999 }), fc.integer({ min: 0, max: 12 }))
  await fc.assert(
    fc.property(decimal, ([digits, scale]) => floatText(digits / 10 ** scale) === expected(digits / 10 ** scale)),
    {
      numRuns: 2000,
    },
  )
})

test('floats of up to 17 digits, powers, ties and their neighbours have the text of JavaScript', () => {
  const random = new Random(SEED)
  const float = new Float64Array(1)
  const bits = new BigInt64Array(float.buffer)
  const wrong: number[] = []
  for (let i = 0; i < repetitions({ short: 3000, long: 1_000_000 }); i++) {
    const value = 10 ** (19 * random.fraction() - 3.5)
    const powers = [2 ** ((i % 64) - 12), Number(`1e${(i % 20) - 4}`)]
    for (const middle of [
      -value,
      Math.fround(value),
      Number(value.toPrecision(1 + (i % 17))),
      Math.ceil(value) / 2 ** (i % 30),
      ...powers,
    ]) {
      for (const step of [-1n, 0n, 1n]) {
        float[0] = middle
        bits[0] += step
        if (floatText(float[0]) !== String(float[0])) wrong.push(float[0])
      }
    }
  }
  expect(wrong).toEqual([])
})

test.each([
  0, -0, 0.1, 1.5, 123456.789, 999999999.999999, 1e15, 1e20, 1e21, 1e-6, 9.99e-7, 5e-324, 1.7976931348623157e308,
])('%d', (value) => expect(floatText(value)).toBe(expected(value)))

test('every int64 and uint64 is exact', async () => {
  const halves = new BigUint64Array(1)
  const words = new Uint32Array(halves.buffer)
  await fc.assert(
    fc.property(fc.bigInt({ min: -(2n ** 63n), max: 2n ** 63n - 1n }), (value) => {
      halves[0] = BigInt.asUintN(64, value)
      const signed = bytes.toString('latin1', 0, writeInt64(bytes, 0, words[0], words[1] | 0))
      const unsigned = bytes.toString('latin1', 0, writeUint64(bytes, 0, words[0], words[1]))
      return signed === String(value) && unsigned === String(halves[0])
    }),
    { examples: [[0n], [-1n], [2n ** 53n], [-(2n ** 52n)], [-(2n ** 52n) - 1n], [2n ** 63n - 1n], [-(2n ** 63n)]] },
  )
})
