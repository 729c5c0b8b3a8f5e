/** `--node` chooses one node of a cluster by its name or ID. A single node has the number 0. */

import { Flags } from '@oclif/core'
import type { ClusterDocument, ClusterNodeDocument } from '../../client/documents/cluster-documents.ts'
import { resolveNode } from '../cluster/resolve-node.ts'
import { OperationError } from '../failure/operation-error.ts'

interface NodeFlag {
  readonly node?: string
}

export const nodeFlag = {
  node: Flags.string({ helpValue: 'NAME|ID', summary: 'Only this node.' }),
}

/** Exit codes of commands that compare the nodes of a cluster. */
export const COMPARISON_EXITS = `EXIT CODES
  0 healthy   4 server unreachable   5 not an admin   6 no such node   8 a node is behind
  9 the data directory is in use`

/** The nodes that the user wants to see, or all. */
export function chosenNodes(
  { nodes }: Pick<ClusterDocument, 'nodes'>,
  { node }: NodeFlag,
): readonly ClusterNodeDocument[] {
  if (node === undefined) return nodes
  const wanted = resolveNode(nodes, node)
  const found = nodes.filter(({ id }) => id === wanted)
  if (found.length > 0) return found
  throw new OperationError(`there is no node ${node} in this cluster`, {
    exit: 'missing',
    hint: 'hyperbyte debug topology lists the nodes',
  })
}

/** For a single node. */
export function requireNode({ node = '0' }: NodeFlag): void {
  if (node === '0') return
  throw new OperationError(`there is no node ${node}: this server is not in a cluster, and its ID is 0`, {
    exit: 'missing',
    hint: 'hyperbyte debug topology lists the nodes',
  })
}
