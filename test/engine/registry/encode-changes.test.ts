import { expect, test, vi } from 'vitest'
import { operationsOf } from '../../../src/engine/registry/encode-changes.js'
import { printJson, printState } from '../../../src/engine/registry/json-with-bigint.js'

test('a batch stores the changed buckets of the views once', () => {
  const change = { kind: 'set-changed-buckets', read: vi.fn(() => []) } as const
  expect([...operationsOf([change, { kind: 'set-starts', count: 1 }, change])]).toHaveLength(2)
  expect(change.read).toHaveBeenCalledOnce()
})

test('a state and its successor print as any other value', () => {
  const state = { users: new Map([['a', { id: 1n }]]), none: undefined, list: [{ id: 2n }, 'x', null], level: 8 }
  for (const each of [state, { ...state, list: state.list.slice(0, 1) }]) expect(printState(each)).toBe(printJson(each))
})
