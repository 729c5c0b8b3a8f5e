/** Finds the problems of a cluster as a whole: nodes that are away, join or differ, and a missing quorum or leader. Pure. */

import { shell } from '../../engine/client.ts'
import {
  CLOCK_MS_MAX,
  type ClusterDocument,
  type ClusterNodeDocument,
  type ClusterNodeView,
  membersOf,
} from '../documents/cluster-documents.ts'
import { nameOfNode } from '../documents/node-names.ts'
import { formatSeconds } from '../text/format-number.ts'
import { closedLinks } from './closed-links.ts'
import type { StatusReason } from './node-reasons.ts'
import { replacementHint, WITHOUT_MAJORITY } from './ways-out.ts'

export function clusterReasons(cluster: ClusterDocument): StatusReason[] {
  const { nodes } = cluster
  const nameOf = (id: number) => nameOfNode(nodes, id)
  const excluded = exclusionReasons(cluster)
  const takesPart = ({ id }: ClusterNodeDocument) => excluded.every(({ node }) => node !== id)
  const closed = closedLinks(cluster)
  // These run: they only cannot call the node that answers.
  const isCutOff = ({ id }: ClusterNodeDocument) => closed.length > 0 && cluster.views.some(({ node }) => node === id)
  const away = nodes.filter(takesPart).filter((node) => node.state === 'away' && !isCutOff(node))
  const reasons = away.map((node): StatusReason => {
    const { id, silent_s: silent, refusal } = node
    const silence = silent === null ? 'is unreachable' : `has been unreachable for ${formatSeconds(silent)}`
    const text = `node ${nameOf(id)} ${silence}${refusal === undefined ? '' : `: ${refusal}`}`
    return { code: 'node_away', severity: 'warning', node: id, text, hint: hintOfAway(node, nodes) }
  })
  if (cluster.removed.includes(cluster.node) || nodes.some(({ state }) => state === 'removed')) {
    const text = `node ${nameOf(cluster.node)} was removed from the cluster`
    const hint = 'stop it; to rejoin, start it with an empty directory and --join'
    return [{ code: 'removed', severity: 'critical', node: cluster.node, text, hint }]
  }
  // An excluded node does not talk to the others, so it takes running nodes for away.
  if (excluded.some(({ node }) => node === cluster.node)) return excluded
  for (const { node, text } of closed) {
    const hint = `check the firewall and the network path to node ${nameOf(node)}, and its cluster.advertise-address`
    reasons.push({ code: 'link_closed', severity: 'warning', node, text, hint })
  }
  for (const { id, copied_percent: copied, state } of membersOf(cluster).filter(takesPart)) {
    if (copied !== undefined) {
      const hint = 'wait: it accepts no writes or queries until it has all data'
      reasons.push({
        code: 'joining',
        severity: 'warning',
        node: id,
        text: `node ${nameOf(id)} is ${formatCopied(copied)}`,
        hint,
      })
    } else if (state === 'needs-files') {
      const text = `node ${nameOf(id)} needs a full copy of the data, because the WALs of the other nodes no longer have the records that it missed`
      const hint =
        'it copies the data from another node automatically; if that does not begin within a minute, its log says why'
      reasons.push({ code: 'needs_files', severity: 'critical', node: id, text, hint })
    }
  }
  for (const { id, clock_ms } of membersOf(cluster)) {
    if (clock_ms === null || Math.abs(clock_ms) <= CLOCK_MS_MAX) continue
    const text = `the clock of node ${nameOf(id)} is ${formatSeconds(Math.abs(clock_ms) / 1000)} ${clock_ms > 0 ? 'ahead' : 'behind'}`
    const hint = 'run a time service such as chrony on every machine'
    reasons.push({ code: 'clock_differs', severity: 'warning', node: id, text, hint })
  }
  reasons.push(...excluded)
  const differing = cluster.views.filter(({ differing_days }) => differing_days > 0)
  if (differing.length > 0) reasons.push(differenceReason(differing, nodes))
  return [...reasons, ...quorumReasons(cluster, takesPart, closed.length > 0)]
}

function exclusionReasons({ views, nodes }: ClusterDocument): StatusReason[] {
  return views.flatMap(({ node, fault }) => {
    if (fault === undefined) return []
    // An emptied node that has founded its own cluster is number 1 there, whichever number the others know it by.
    const hint =
      nodes.length === 1
        ? `${replacementHint('NUMBER')}; hyperbyte cluster status on another node shows its ID`
        : replacementHint(node)
    const text = `node ${nameOfNode(nodes, node)} takes no part: ${fault}`
    return [{ code: 'excluded', severity: 'critical', node, text, hint }]
  })
}

function quorumReasons(
  { nodes, leader, write_needs }: ClusterDocument,
  takesPart: (node: ClusterNodeDocument) => boolean,
  hasClosedLinks: boolean,
): StatusReason[] {
  const voters = nodes.filter(({ role }) => role !== 'learner')
  const running = voters.filter(takesPart).filter(({ state }) => state !== 'away')
  const present = running.filter(({ state }) => state === 'active').length
  const hasMajority = running.length > voters.length / 2
  const first = voters.some(({ state, refusal }) => state === 'away' && refusal === undefined)
    ? 'start the nodes that are unreachable'
    : 'follow the hints for the other nodes'
  const withNodes = hasMajority ? first : `${first}; ${WITHOUT_MAJORITY}`
  const wayOut = hasClosedLinks ? 'restore the network links between the nodes' : withNodes
  if (present < write_needs) {
    const text = `writes need ${write_needs} of ${voters.length} nodes, ${present} in contact`
    return [{ code: 'no_quorum', severity: 'critical', node: 0, text, hint: wayOut }]
  }
  if (leader !== null) return []
  const hint = hasMajority && !hasClosedLinks ? 'wait a few seconds: the nodes are electing one' : wayOut
  return [{ code: 'no_leader', severity: 'warning', node: 0, text: 'the cluster has no leader', hint }]
}

function hintOfAway({ id, address, refusal }: ClusterNodeDocument, nodes: readonly ClusterNodeDocument[]): string {
  const successor = address === null ? undefined : nodes.find((one) => one.id !== id && one.address === address)
  if (successor !== undefined) {
    return shell`node ${successor.id} has its address now; if it does not come back: hyperbyte cluster remove ${id} --force`
  }
  if (refusal?.includes('belong to different clusters')) {
    return `start it with its own directory; if that is lost or was emptied: ${replacementHint(id)}`
  }
  if (refusal?.includes('takes no part')) return replacementHint(id)
  if (refusal !== undefined) return 'the nodes reconnect automatically once that is corrected'
  return `start it again${address === null ? '' : `, or check the network path to ${address}`}`
}

/** Each of the nodes has found the same. */
function differenceReason(views: readonly ClusterNodeView[], nodes: readonly ClusterNodeDocument[]): StatusReason {
  const [{ differences, differing_days: count }] = [...views].sort((a, b) => b.differing_days - a.differing_days)
  const [{ database, retention_policy, measurement, day, points }] = differences
  const counts = points.map((one) => `${one.count} on node ${nameOfNode(nodes, one.node)}`).join(', ')
  const more = count === 1 ? '' : `, and ${count - 1} more days differ`
  return {
    code: 'nodes_differ',
    severity: 'warning',
    node: 0,
    text: `nodes have different points of ${database}.${retention_policy}.${measurement} on ${day}: ${counts}${more}`,
    hint: 'choose the correct node: hyperbyte cluster repair --node WRONG --from RIGHT',
  }
}

export function formatCopied(percent: number): string {
  return `joining: ${percent} % copied`
}
