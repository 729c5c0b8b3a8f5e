/** Finds nodes that run and call others, but cannot be called themselves: a firewall or a wrong address closes one direction. Pure. */

import type { ClusterDocument } from '../documents/cluster-documents.ts'
import { nameOfNode } from '../documents/node-names.ts'

export interface ClosedLink {
  /** The node that does not answer. */
  readonly node: number
  readonly text: string
}

export function closedLinks({ nodes, views }: ClusterDocument): ClosedLink[] {
  const viewOf = (id: number) => views.find(({ node }) => node === id)
  return nodes.flatMap(({ id, address, state }) => {
    const view = viewOf(id)
    const isRunning = state !== 'away' || view !== undefined
    const callers = views.filter(({ unreachable }) => unreachable.includes(id)).map(({ node }) => node)
    // An excluded node refuses calls, and has a reason of its own.
    if (!isRunning || callers.length === 0 || view?.fault !== undefined) return []
    const who = `${callers.length === 1 ? 'node' : 'nodes'} ${callers.map((each) => nameOfNode(nodes, each)).join(', ')}`
    return {
      node: id,
      text: `${who} cannot reach node ${nameOfNode(nodes, id)}${address === null ? '' : ` at ${address}`}, although it runs`,
    }
  })
}
