import { expect, test } from 'vitest'
import { WriteGarbage } from '../../src/daemon/write-garbage.js'

const MIB = 2 ** 20

test.each([
  ['a few small bodies cause no collection', 100, 200, 0],
  ['each 4 MiB of bodies cause one', 192, MIB / 16, 3],
  ['large bodies get longer gaps', 15, 5 * MIB, 1],
])('%s', (_, bodyCount, bodyBytes, expected) => {
  let collectionCount = 0
  const garbage = new WriteGarbage(() => collectionCount++)
  for (let i = 0; i < bodyCount; i++) garbage.noteBody(bodyBytes)
  expect(collectionCount).toBe(expected)
})
