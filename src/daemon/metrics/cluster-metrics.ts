/** Metrics of a node of a cluster, on `/metrics` only. Other nodes are labels: there are at most seven at a time. */

import { Gauge, type Registry } from 'prom-client'
import type { ClusterControl } from '../http/http-settings.js'

/** By their names after `hyperbyte_cluster_`. */
export const CLUSTER_METRICS = {
  behind_seconds: 'Replication lag of the node `node` behind this node; absent until its first request.',
  nodes_away: 'Nodes that have been unreachable for three seconds, or that need files.',
  differing_days: 'Days of a measurement on which the nodes differ, and which this node could not repair.',
  log_kept_bytes: 'WAL that this node keeps only for other nodes.',
  term: 'Raft term; it grows with each election.',
}

/** Returns a function that updates them. */
export function registerClusterMetrics(registry: Registry, cluster: ClusterControl): () => void {
  const gaugeOf = (name: keyof typeof CLUSTER_METRICS, labelNames: readonly string[] = []): Gauge => {
    return new Gauge({
      name: `hyperbyte_cluster_${name}`,
      help: CLUSTER_METRICS[name],
      labelNames,
      registers: [registry],
    })
  }
  const behind = gaugeOf('behind_seconds', ['node'])
  const [away, kept, term] = [gaugeOf('nodes_away'), gaugeOf('log_kept_bytes'), gaugeOf('term')]
  const differing = gaugeOf('differing_days')
  return () => {
    const { view } = cluster
    if (view === null) return
    const { nodes, term: current } = view.overview()
    const { log_kept_bytes, readers, differing_days } = view.quickView()
    // Removed nodes disappear.
    behind.reset()
    for (const { node, seconds } of readers) if (seconds !== null) behind.set({ node: String(node) }, seconds)
    away.set(nodes.filter(({ state }) => state === 'away' || state === 'needs-files').length)
    kept.set(log_kept_bytes)
    differing.set(differing_days)
    term.set(current)
  }
}
