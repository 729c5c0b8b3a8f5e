import { expect, test } from 'vitest'
import { WriteGarbage } from '../../src/daemon/write-garbage.js'

const MIB = 2 ** 20

test.each([
  ['a few small bodies cause no collection', 100, 200, 30, []],
  ['the first collection after a flush is a full one', 192, MIB / 16, 30, ['major', 'minor', 'minor']],
  ['a large heap is left to incremental marking', 128, MIB / 16, 500, ['minor', 'minor']],
  ['large bodies get longer gaps', 15, 5 * MIB, 30, ['major']],
])('%s', (_, bodyCount, bodyBytes, heapMebibytes, expected) => {
  const collections: string[] = []
  const garbage = new WriteGarbage(
    (type) => collections.push(type),
    () => heapMebibytes * MIB,
  )
  garbage.noteFlush()
  for (let i = 0; i < bodyCount; i++) garbage.noteBody(bodyBytes)
  expect(collections).toEqual(expected)
})
