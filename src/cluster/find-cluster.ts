/**
 * Joins a new node to a cluster. The node tries the addresses of `cluster.join` in turn until the leader admits it. All nodes may have
 * the same list. Its first node bootstraps the cluster, but only after all the others have just reported that they have none. So a node
 * with a wiped disk rejoins its old cluster.
 */

import { randomUUID } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { type EngineLog, HyperbyteError } from '../engine/index.ts'
import type { NodeClient } from './transport/node-client.ts'
import type { JoinAnswer, StorageEngine } from './transport/requests.ts'

const RETRY_MS = 500

export interface ClusterSearch {
  readonly client: Pick<NodeClient, 'join'>
  /** This node's advertised address. */
  readonly address: string
  readonly join: readonly string[]
  readonly storage?: StorageEngine
  readonly isClosed: () => boolean
  readonly log: EngineLog
  /** Receives the reason why the node is still waiting. */
  readonly onWait?: (reason: string) => void
}

/** Returns null if the node shuts down first. */
export async function findCluster({
  client,
  address,
  join,
  storage = 'parquet',
  isClosed,
  log,
  onWait,
}: ClusterSearch): Promise<Extract<JoinAnswer, { kind: 'member' }> | 'founder' | null> {
  const others = join.filter((each) => each !== address)
  const isFirst = join[0] === address
  const request = { token: randomUUID(), address, node: null, storage }
  const withoutCluster = new Set<string>()
  let known = others
  /** The last logged error for each address. */
  const told = new Map<string, string>()
  // An older leader does not compare the two.
  const checkStorage = (answer: JoinAnswer): JoinAnswer => {
    if (answer.kind !== 'member' || (answer.storage ?? 'parquet') === storage) return answer
    throw otherStorageError(answer.storage ?? 'parquet')
  }
  while (!isClosed()) {
    if (isFirst && others.every((each) => withoutCluster.has(each))) return 'founder'
    const [asked] = known
    const answer = await client
      .join(asked, request)
      .then(checkStorage)
      .catch((error: Error) => error)
    if (!(answer instanceof Error) && answer.kind === 'member') return answer
    if (!(answer instanceof Error) && answer.kind === 'elsewhere') {
      withoutCluster.clear()
      known = [answer.address, ...others]
      continue
    }
    if (answer instanceof Error) withoutCluster.clear()
    else withoutCluster.add(asked)
    const fault =
      answer instanceof Error ? answer.message : 'the node at this address has not joined a cluster yet either'
    if (fault !== told.get(asked)) log.warn(`waiting to join the cluster at ${asked}`, { error: fault })
    told.set(asked, fault)
    onWait?.(`${asked}: ${fault}`)
    known = known.length > 1 ? known.slice(1) : others
    await sleep(RETRY_MS)
  }
  return null
}

export function otherStorageError(storage: StorageEngine): HyperbyteError {
  return new HyperbyteError('conflict', `this cluster has storage.engine = "${storage}", and a new node needs the same`)
}
