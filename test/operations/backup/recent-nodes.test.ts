import { expect, test } from 'vitest'
import { readRecentNodes } from '../../../src/operations/backup/archive/recent-nodes.js'
import type { Manifest } from '../../../src/operations/backup/repository/manifest.js'
import type { SetEntry } from '../../../src/operations/backup/repository/repository.js'

test('a node drops out two days after its last set, counted by the whole sets of its own cluster', async () => {
  const sets: Record<string, Partial<Manifest>> = {
    '20250101T000000Z': { node: 3 },
    '20250103T000000Z': { node: 2 },
    '20250104T000000Z': { node: 1 },
    '20250108T000000Z': { node: 4, instance: 'other' },
    '20250109T000000Z': { node: 5, position: undefined },
    '20350101T000000Z': { node: 1 },
  }
  const repository = {
    completeSets: async () => Object.keys(sets).map((id) => ({ id }) as SetEntry),
    manifest: async (id: string) => ({ instance: 'own', position: { run: 'a' }, ...sets[id] }) as Manifest,
  }
  const timeNs = BigInt(Date.parse('2025-02-01')) * 1_000_000n
  expect(await readRecentNodes(repository, { instanceId: 'own', timeNs })).toEqual([1, 2])
})
