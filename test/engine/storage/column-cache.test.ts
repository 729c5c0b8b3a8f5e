import { expect, test } from 'vitest'
import { ColumnCache } from '../../../src/engine/storage/column-cache.js'

test('the oldest entry that was not used goes first, and the cache keeps its limit', () => {
  const cache = new ColumnCache(30)
  const keys = () => [...'abcdef'].filter((key) => cache.get(key) !== undefined).join('')
  for (const key of 'abcc') cache.put(key, { byteCount: 10 })
  cache.get('a')
  cache.put('d', { byteCount: 10 })
  cache.put('e', { byteCount: 31 })
  expect([keys(), cache.byteCount]).toEqual(['acd', 30])
  cache.put('f', { byteCount: 25 })
  expect([keys(), cache.byteCount]).toEqual(['f', 25])
})
