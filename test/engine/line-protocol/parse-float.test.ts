import { expect, test } from 'vitest'
import { parseFloat64 } from '../../../src/engine/line-protocol/parse-float.js'
import { SeededRandom } from '../../bench/seeded-random.js'

const floats = new Float64Array(1)

function wrongOnes(texts: Iterable<string>): string[] {
  return [...texts].filter(
    (text) =>
      parseFloat64(floats, 0, Buffer.from(`${text}\n`), 0) !== text.length || !Object.is(floats[0], Number(text)),
  )
}

function digitsOf(random: SeededRandom, count: number): string {
  return Array.from({ length: count }, () => random.below(10)).join('')
}

test('any digits give the bits that Number gives', () => {
  const random = new SeededRandom(1)
  const texts = Array.from({ length: 40_000 }, () => {
    const fraction = '0'.repeat(random.below(3) * random.below(5)) + digitsOf(random, random.below(22))
    return `${random.choice(['', '-'])}${digitsOf(random, 1 + random.below(2) * random.below(32))}.${fraction}`
  })
  expect(wrongOnes(texts)).toEqual([])
})

test('a printed double is read back', () => {
  const random = new SeededRandom(2)
  const texts = Array.from({ length: 40_000 }, () => `${random.normal() * 10 ** (random.below(40) - 15)}`)
  expect(wrongOnes(texts)).toEqual([])
})

test('a number at or next to the middle between two doubles is rounded as Number rounds it', () => {
  const random = new SeededRandom(3)
  const texts = Array.from({ length: 10_000 }).flatMap(() => {
    // An odd number of 54 bits, times a power of two, is such a middle.
    const odd = (1n << 53n) + (BigInt(random.below(2 ** 26)) << 27n) + BigInt(2 * random.below(2 ** 26) + 1)
    const places = random.below(20)
    const digits = (odd << BigInt(random.below(2) * random.below(40))) * 5n ** BigInt(places)
    return [-1n, 0n, 1n].map((step) => {
      const text = `${digits + step}`
      return `${text.slice(0, text.length - places)}.${text.slice(text.length - places)}`
    })
  })
  expect(wrongOnes(texts)).toEqual([])
})

test('short forms and exponents are read, and other text is left to the exact parser', () => {
  expect(wrongOnes(['0', '-0', '-0.0', '.5', '5.', '1e5', '1E-05', '-1.5e+300', '1e-400'])).toEqual([])
  for (const text of ['', '-', '.', '-.', 'e5', '1e', '1e+', '1e999', 'NaN']) {
    expect(parseFloat64(floats, 0, Buffer.from(`${text}\n`), 0), text).toBe(-1)
  }
})
