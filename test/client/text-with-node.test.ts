import { expect, test } from 'vitest'
import { textWithNode } from '../../src/client/health/text-with-node.ts'
import { healthySample } from '../tui/samples.ts'

const [NODE] = healthySample(0).nodes
const nodes = ['db', 'db-2', ''].map((name, i) => ({ ...NODE, id: `node ${i + 1}`, name }))

test.each([
  [1, 'node db is unreachable', 'db is unreachable'],
  [1, 'node db: 12s behind the others', 'db: 12s behind the others'],
  [1, 'node 1 is unreachable', 'db is unreachable'],
  [1, 'node db-2 cannot reach node db', 'node db-2 cannot reach db'],
  [2, '10 MiB of disk free', 'db-2: 10 MiB of disk free'],
  [3, '10 MiB of disk free', 'node 3: 10 MiB of disk free'],
  [0, 'the cluster has no leader', 'the cluster has no leader'],
])('a problem of node %d names that node once: %s', (node, text, expected) => {
  expect(textWithNode({ nodes }, { node, text })).toBe(expected)
})
