import { expect, test } from 'vitest'
import { findCluster } from '../../src/cluster/find-cluster.ts'
import type { JoinAnswer } from '../../src/cluster/transport/requests.ts'

const LIST = ['n0:1', 'n1:1', 'n2:1']
const NONE: JoinAnswer = { kind: 'none' }
const MEMBER: JoinAnswer = { kind: 'member', cluster: 'c', node: 4, addresses: [] }

/** Each answer is used once; a text is a fault, and after the last answer the node stops. */
async function search(address: string, join: readonly string[], answers: readonly (JoinAnswer | string)[]) {
  const asked: string[] = []
  const told: string[] = []
  const found = await findCluster({
    client: {
      join: async (to) => {
        const answer = answers[asked.push(to) - 1]
        if (typeof answer === 'string') throw new Error(answer)
        return answer
      },
    },
    address,
    join,
    isClosed: () => asked.length === answers.length,
    log: { info: () => {}, warn: (text, fields) => told.push(`${text}: ${fields?.['error']}`), error: () => {} },
  })
  return { found, asked, told }
}

test.concurrent('the first node of the list founds a cluster after all others have said that they have none', async () => {
  const { found, asked } = await search('n0:1', LIST, [NONE, NONE, NONE])
  expect({ found, asked }).toEqual({ found: 'founder', asked: ['n1:1', 'n2:1'] })
  expect(await search('n0:1', ['n0:1'], [NONE])).toMatchObject({ found: 'founder', asked: [] })
})

test.concurrent('it founds none while one of the others cannot be asked', async () => {
  const { found, asked } = await search('n0:1', LIST, [NONE, 'refused', NONE])
  expect({ found, asked }).toEqual({ found: null, asked: ['n1:1', 'n2:1', 'n1:1'] })
})

test.concurrent('it joins the cluster of the others when its own disk was emptied', async () => {
  const { found, asked } = await search('n0:1', LIST, [NONE, { kind: 'elsewhere', address: 'n3:1' }, MEMBER])
  expect({ found, asked }).toEqual({ found: MEMBER, asked: ['n1:1', 'n2:1', 'n3:1'] })
})

test.concurrent('another node of the list waits, and never asks itself', async () => {
  const { found, asked } = await search('n1:1', LIST, [NONE, NONE, NONE])
  expect({ found, asked }).toEqual({ found: null, asked: ['n0:1', 'n2:1', 'n0:1'] })
})

test.concurrent('the log tells once what each address answers, and again when that changes', async () => {
  const { told } = await search('n0:1', LIST, [NONE, 'refused', NONE, 'refused', NONE, 'refused', 'refused', 'refused'])
  const waiting = (at: string, fault: string): string => `waiting to join the cluster at ${at}: ${fault}`
  const none = 'the node at this address has not joined a cluster yet either'
  expect(told).toEqual([waiting('n1:1', none), waiting('n2:1', 'refused'), waiting('n1:1', 'refused')])
})
