/** How many of a cluster's nodes have a write on disk when it ends, or count for a read: this one, more than half, or all. */
export type Consistency = 'one' | 'quorum' | 'all'

/** The consistency that a write asks for. `any`: the cluster's own consistency while enough nodes are in contact, otherwise less. */
export type AskedConsistency = Consistency | 'any'

/** For a read with `all`. `nodes`: their numbers, as a list. */
export function silentNodesWarning(nodes: string): string {
  return `no response from node ${nodes}: points that no other node has are missing from the result`
}
