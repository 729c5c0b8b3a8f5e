/**
 * The names of a cluster's nodes. Each node tells its name to the others with every request, so no name is stored or agreed on.
 * Nodes that tell the same name all get a suffix. A name thus never depends on the order in which the nodes have joined.
 */

import type { ClusterNodeDocument } from './cluster-documents.ts'

/** A node as it describes itself. `name` is absent while it has told none. */
type NameClaim = Pick<ClusterNodeDocument, 'id' | 'address' | 'name'>

const SUFFIX = /[:#]\d+$/

export function isNodeId(asked: string): boolean {
  return /^\d+$/.test(asked)
}

export function isNodeRole(asked: string): boolean {
  return asked === 'leader' || asked === 'follower'
}

/** A name cannot be mistaken for an ID, a role or an IPv4 address, and needs no quotes in a shell. */
export function isNodeName(name: string): boolean {
  return /^[a-z\d][\w.-]{0,62}$/i.test(name) && !/^[\d.]+$/.test(name) && !isNodeRole(name)
}

/** Returns the first label of the first of the hosts that has a name. */
export function nameOfHosts(...hosts: readonly string[]): string | undefined {
  return hosts.map((host) => host.split('.')[0]).find(isNodeName)
}

/** Gives each node the shortest of its spellings that no other node has. A node that has told no name is named after its address. */
export function withUniqueNames<Node extends NameClaim>(nodes: readonly Node[]): Node[] {
  const spellings = nodes.map(({ id, address, name }) => {
    const host = address === null ? 'node' : address.replace(SUFFIX, '')
    return spellingsOf({ id, address, name: name ?? nameOfHosts(host) ?? host })
  })
  const isUnique = (name: string): boolean => spellings.filter((each) => each.includes(name)).length === 1
  return nodes.map((node, i) => ({ ...node, name: spellings[i].find(isUnique) }))
}

/** Returns what texts and tables call a node: its name, or its ID if it has left the cluster or the server reports no names. */
export function nameOfNode(nodes: readonly Pick<NameClaim, 'id' | 'name'>[], id: number): string {
  return nodes.find((node) => node.id === id)?.name ?? String(id)
}

/** A suffix still matches when the node no longer needs it, so that scripts keep working. */
export function nodesNamed<Node extends NameClaim>(nodes: readonly Node[], asked: string): Node[] {
  return nodes.filter((node) => spellingsOf(node).includes(asked))
}

function spellingsOf({ id, address, name }: NameClaim): string[] {
  // A server of 0.9.0 reports no names.
  if (name === undefined) return []
  const bare = name.replace(SUFFIX, '')
  const port = address?.match(SUFFIX)?.[0] ?? ''
  return [bare, `${bare}${port}`, `${bare}#${id}`]
}
