/**
 * Judges the state of a server from its counters: one word, and the reasons for it. Pure. `nodes` has the facts of the
 * server that answers, `members` what it knows about each node of its cluster.
 */

import {
  CLOCK_MS_MAX,
  type ClusterDocument,
  type ClusterMember,
  type ClusterNodeDocument,
  type ClusterNodeView,
  membersOf,
} from '../../client/cluster-documents.js'
import type { DebugBackup, DebugScrub, DebugServer } from '../../client/debug-documents.js'
import { quoteForShell } from '../../client/quote-for-shell.js'
import { describeEnd, RENEWAL_HINT } from '../../config/read-certificate.js'
import { formatCopied } from '../cluster/render-cluster.js'
import { replacementHint, WITHOUT_MAJORITY } from '../cluster/ways-out.js'
import { formatSeconds } from '../progress/format-quantity.js'
import type { CheckOutcome } from './check-format.js'
import { diskTroubles, MEMBER_DAMAGE_HINT, reasonsOfOthers, type StatusReason } from './node-reasons.js'

export interface StatusDocument {
  readonly schema: 'hyperbyte.debug.status/1'
  readonly time: string
  readonly cluster: string | null
  readonly state: 'healthy' | 'degraded' | 'recovering' | 'unknown'
  readonly reasons: readonly StatusReason[]
  readonly leader: { readonly node: number; readonly term: number | null; readonly since: string | null }
  readonly nodes: readonly StatusNode[]
  /** In the order of their numbers; empty on a single node. */
  readonly members: readonly ClusterMember[]
  /** Progress of the scrub; null when unknown. */
  readonly scrub: DebugScrub | null
  /** Null when the database has no note of a backup. */
  readonly last_backup: StatusBackup | null
}

export interface StatusBackup extends Pick<DebugBackup, 'id' | 'time' | 'repository' | 'covers' | 'size_bytes'> {
  readonly age_s: number
  readonly state: 'verified' | 'unverified'
}

export interface StatusNode {
  readonly id: number
  readonly addr: string
  readonly state: 'active' | 'read-only'
  readonly role: 'single' | ClusterMember['role']
  readonly version: string
  readonly uptime_s: number | null
  readonly lag_s: number
  readonly disk_free_bytes: string
  readonly disk_total_bytes: string
  readonly wal_bytes: string
  readonly files: number
  readonly file_bytes: string
  readonly series: number
  readonly memory_rss_bytes: number
}

/** The clocks of two machines may differ by so much. */
const CLOCK_TOLERANCE_S = 600

export interface StatusExpectations {
  /** Warn when the last complete backup is older, or there is none. Null: use `status.backup-age-max` of the server. */
  readonly backupAgeMsMax: number | null
}

/** `name`: address or path of the node, as the user gave it. */
export function statusOf(
  server: DebugServer,
  name: string,
  time: string,
  expected: StatusExpectations = { backupAgeMsMax: null },
): StatusDocument {
  const { cluster = null, refusal = null } = server
  const id = cluster?.node ?? 0
  const own = [...reasonsOf(server), ...certificateReasons(server, time), ...backupReasons(server, expected)].map(
    (reason) => ({ ...reason, node: id }),
  )
  const ofCluster = cluster === null ? [] : clusterReasons(cluster)
  // What has no other reason: the node has not joined yet, or is behind.
  if (refusal !== null && ofCluster.length === 0) {
    const hint = 'it tries again by itself'
    ofCluster.push({ code: 'not_ready', severity: 'critical', node: id, text: refusal, hint })
  }
  const reasons = [...ofCluster, ...own, ...(cluster === null ? [] : reasonsOfOthers(cluster))]
  return {
    schema: 'hyperbyte.debug.status/1',
    time,
    cluster: cluster?.cluster ?? null,
    state: reasons.length === 0 ? 'healthy' : 'degraded',
    reasons,
    leader: { node: cluster?.leader ?? 0, term: cluster?.term ?? null, since: null },
    nodes: [nodeOf(server, name)],
    members: cluster === null ? [] : membersOf(cluster),
    scrub: server.scrub ?? null,
    last_backup: backupOf(server),
  }
}

function nodeOf(server: DebugServer, name: string): StatusNode {
  const { stats, cluster } = server
  return {
    id: cluster?.node ?? 0,
    addr: name,
    state: stats.is_read_only === true ? 'read-only' : 'active',
    role: cluster?.nodes.find(({ id }) => id === cluster.node)?.role ?? 'single',
    version: server.version,
    uptime_s: server.uptime_s,
    lag_s: 0,
    disk_free_bytes: server.disk_free_bytes,
    disk_total_bytes: server.disk_total_bytes,
    wal_bytes: String(stats.wal_bytes),
    files: Number(stats.parquet_file_count),
    file_bytes: String(stats.parquet_bytes),
    series: Number(stats.series_count),
    memory_rss_bytes: server.memory_rss_bytes,
  }
}

function clusterReasons(cluster: ClusterDocument): StatusReason[] {
  const { nodes } = cluster
  const excluded = exclusionReasons(cluster)
  const takesPart = ({ id }: ClusterNodeDocument) => excluded.every(({ node }) => node !== id)
  const away = nodes.filter(takesPart).filter(({ state }) => state === 'away')
  const reasons = away.map((node): StatusReason => {
    const { id, silent_s: silent, refusal } = node
    const silence = silent === null ? '' : ` for ${formatSeconds(silent)}`
    const text = `node ${id} is away${silence}${refusal === undefined ? '' : `: ${refusal}`}`
    return { code: 'node_away', severity: 'warning', node: id, text, hint: hintOfAway(node, nodes) }
  })
  if (cluster.removed.includes(cluster.node) || nodes.some(({ state }) => state === 'removed')) {
    const text = `node ${cluster.node} was removed from the cluster`
    const hint = 'stop it; to come back, it starts with an empty directory and --join'
    return [{ code: 'removed', severity: 'critical', node: cluster.node, text, hint }]
  }
  // An excluded node does not talk to the others, so it takes running nodes for away.
  if (excluded.some(({ node }) => node === cluster.node)) return excluded
  for (const { id, copied_percent: copied, state } of membersOf(cluster).filter(takesPart)) {
    if (copied !== undefined) {
      const hint = 'wait: it takes no writes and queries until it has all data'
      reasons.push({
        code: 'joining',
        severity: 'warning',
        node: id,
        text: `node ${id} is ${formatCopied(copied)}`,
        hint,
      })
    } else if (state === 'needs-files') {
      const text = `node ${id} needs files: the logs of the others no longer have what it lacks`
      const hint = 'it copies them by itself; when that does not begin within a minute, its log says why'
      reasons.push({ code: 'needs_files', severity: 'critical', node: id, text, hint })
    }
  }
  for (const { id, clock_ms } of membersOf(cluster)) {
    if (clock_ms === null || Math.abs(clock_ms) <= CLOCK_MS_MAX) continue
    const text = `the clock of node ${id} is ${formatSeconds(Math.abs(clock_ms) / 1000)} ${clock_ms > 0 ? 'ahead' : 'behind'}`
    const hint = 'run a time service such as chrony on every machine'
    reasons.push({ code: 'clock_differs', severity: 'warning', node: id, text, hint })
  }
  reasons.push(...excluded)
  const differing = cluster.views.filter(({ differing_days }) => differing_days > 0)
  if (differing.length > 0) reasons.push(differenceReason(differing))
  return [...reasons, ...quorumReasons(cluster, takesPart)]
}

function exclusionReasons({ views, nodes }: ClusterDocument): StatusReason[] {
  return views.flatMap(({ node, fault }) => {
    if (fault === undefined) return []
    // An emptied node that has founded its own cluster is number 1 there, whichever number the others know it by.
    const hint =
      nodes.length === 1
        ? `${replacementHint('NUMBER')}; hyperbyte cluster status on another node shows its number`
        : replacementHint(node)
    return [{ code: 'excluded', severity: 'critical', node, text: `node ${node} takes no part: ${fault}`, hint }]
  })
}

function quorumReasons(
  { nodes, leader, write_needs }: ClusterDocument,
  takesPart: (node: ClusterNodeDocument) => boolean,
): StatusReason[] {
  const voters = nodes.filter(({ role }) => role !== 'learner')
  const running = voters.filter(takesPart).filter(({ state }) => state !== 'away')
  const present = running.filter(({ state }) => state === 'active').length
  const hasMajority = running.length > voters.length / 2
  const first = voters.some(({ state, refusal }) => state === 'away' && refusal === undefined)
    ? 'start the nodes that are away'
    : 'follow the hints for the other nodes'
  const wayOut = hasMajority ? first : `${first}; ${WITHOUT_MAJORITY}`
  if (present < write_needs) {
    const text = `writes need ${write_needs} of ${voters.length} nodes, ${present} in contact`
    return [{ code: 'no_quorum', severity: 'critical', node: 0, text, hint: wayOut }]
  }
  if (leader !== null) return []
  const hint = hasMajority ? 'wait some seconds: the nodes elect one' : wayOut
  return [{ code: 'no_leader', severity: 'warning', node: 0, text: 'the cluster has no leader', hint }]
}

function hintOfAway({ id, address, refusal }: ClusterNodeDocument, nodes: readonly ClusterNodeDocument[]): string {
  const successor = address === null ? undefined : nodes.find((one) => one.id !== id && one.address === address)
  if (successor !== undefined) {
    return `node ${successor.id} has its address now; if it does not come back: hyperbyte cluster remove ${id} --force`
  }
  if (refusal?.includes('belong to different clusters')) {
    return `start it with its own directory; if that is lost or was emptied: ${replacementHint(id)}`
  }
  if (refusal?.includes('takes no part')) return replacementHint(id)
  if (refusal !== undefined) return 'the nodes come together by themselves once that is corrected'
  return `start it again${address === null ? '' : `, or check the way to ${address}`}`
}

/** Each of the nodes has found the same. */
function differenceReason(views: readonly ClusterNodeView[]): StatusReason {
  const [{ differences, differing_days: count }] = [...views].sort((a, b) => b.differing_days - a.differing_days)
  const [{ database, retention_policy, measurement, day, points }] = differences
  const counts = points.map((one) => `${one.count} on node ${one.node}`).join(', ')
  const more = count === 1 ? '' : `, and ${count - 1} more days differ`
  return {
    code: 'nodes_differ',
    severity: 'warning',
    node: 0,
    text: `nodes have different points of ${database}.${retention_policy}.${measurement} on ${day}: ${counts}${more}`,
    hint: 'say which node is right: hyperbyte cluster repair --node WRONG --from RIGHT',
  }
}

/** For a server whose `stats` say that it is read-only. */
export function describeReadOnly({ disk_refusal: why }: DebugServer): string {
  const text = 'the server refuses writes until it can write to its disk again'
  return why ? `${text}: ${why}` : text
}

function reasonsOf(server: DebugServer): StatusReason[] {
  const { stats, disk_free_bytes, disk_total_bytes, damage, held_shard_groups = 0, data_dir } = server
  const reasons: StatusReason[] = []
  const add = (code: string, severity: StatusReason['severity'], text: string, hint: string) =>
    reasons.push({ code, severity, node: 0, text, hint })
  if (stats.is_read_only === true) {
    add(
      'read_only',
      'critical',
      describeReadOnly(server),
      `check the disk: hyperbyte doctor --data-dir ${quoteForShell(data_dir)}`,
    )
  }
  if (damage) {
    const hasOthers = (server.cluster?.nodes.length ?? 0) > 1
    const hint = hasOthers ? MEMBER_DAMAGE_HINT : 'restore it, or accept the loss: hyperbyte debug damage'
    add('data_damaged', 'critical', damage.text, hint)
  }
  if (held_shard_groups > 0) {
    const groups =
      held_shard_groups === 1 ? '1 expired shard group is' : `${held_shard_groups} expired shard groups are`
    const hint = 'if the clock is right: hyperbyte debug retention --accept-clock'
    add('clock_jumped', 'warning', `the clock has jumped ahead; ${groups} kept for now`, hint)
  }
  const ofDisk = diskTroubles({
    freeBytes: Number(disk_free_bytes),
    totalBytes: Number(disk_total_bytes),
    flushErrorCount: Number(stats.flush_error_count),
  })
  return [...reasons, ...ofDisk.map((trouble) => ({ ...trouble, node: 0 }))]
}

function certificateReasons({ requests }: DebugServer, time: string): StatusReason[] {
  const endsAtMs = Number(requests?.['certificate_end_seconds'] ?? 0) * 1000
  const end = endsAtMs === 0 ? null : describeEnd(endsAtMs, Date.parse(time))
  if (end === null) return []
  const severity = endsAtMs > Date.parse(time) ? 'warning' : 'critical'
  return [{ code: 'certificate_ends', severity, node: 0, text: `the certificate ${end}`, hint: RENEWAL_HINT }]
}

function backupOf({ last_backup: backup }: DebugServer): StatusBackup | null {
  if (backup === null) return null
  const { id, time, repository, covers, size_bytes, age_s, verified } = backup
  return { id, time, age_s, state: verified === 'none' ? 'unverified' : 'verified', repository, covers, size_bytes }
}

function backupReasons(server: DebugServer, expected: StatusExpectations): StatusReason[] {
  const reasons: StatusReason[] = []
  const age = server.last_backup?.age_s ?? 0
  if (age < -CLOCK_TOLERANCE_S) {
    const text = `the clock is ${formatSeconds(-age)} behind the last backup`
    const hint = 'set the clock; if it was wrong when the backup was made, make a new one'
    reasons.push({ code: 'clock_behind', severity: 'warning', node: 0, text, hint })
  }
  const text = overdueBackup(server, expected)
  if (text !== null) {
    reasons.push({ code: 'backup_overdue', severity: 'warning', node: 0, text, hint: 'hyperbyte backup --repo DIR' })
  }
  return reasons
}

/** `3h05m ago`, or how far in the future when the clock was set back. */
export function describeBackupAge(seconds: number): string {
  if (seconds < -CLOCK_TOLERANCE_S) return `${formatSeconds(-seconds)} in the future`
  return `${formatSeconds(Math.max(0, seconds))} ago`
}

/** Says why the last backup is overdue; null when it is not. */
export function overdueBackup(
  { last_backup: backup, backup_age_max_s }: DebugServer,
  { backupAgeMsMax }: StatusExpectations = { backupAgeMsMax: null },
): string | null {
  const secondsMax = backupAgeMsMax === null ? backup_age_max_s : backupAgeMsMax / 1000
  if (secondsMax === null) return null
  if (backup === null || backup.covers === 'part') return 'there is no complete backup'
  if (backup.age_s <= secondsMax) return null
  return `the last backup is ${formatSeconds(backup.age_s)} old, more than ${formatSeconds(secondsMax)}`
}

export function checkOutcomeOf({ state, reasons, nodes, last_backup: backup }: StatusDocument): CheckOutcome {
  const isCritical = reasons.some(({ severity }) => severity === 'critical')
  const [node] = nodes
  return {
    name: 'hyperbyte status',
    state: state === 'unknown' ? 'unknown' : isCritical ? 'critical' : reasons.length > 0 ? 'warning' : 'ok',
    text: reasons.length === 0 ? state : reasons.map(({ text }) => text).join('; '),
    metrics:
      node === undefined
        ? []
        : [
            { name: 'disk_free_bytes', value: Number(node.disk_free_bytes) },
            { name: 'wal_bytes', value: Number(node.wal_bytes) },
            { name: 'files', value: node.files },
            { name: 'series', value: node.series },
            ...(backup === null ? [] : [{ name: 'last_backup_age_seconds', value: backup.age_s }]),
          ],
  }
}

/** The status of a server that does not answer. */
export function unknownStatus(message: string, time: string): StatusDocument {
  return {
    schema: 'hyperbyte.debug.status/1',
    time,
    cluster: null,
    state: 'unknown',
    reasons: [{ code: 'unreachable', severity: 'critical', node: 0, text: message, hint: 'is the server running?' }],
    leader: { node: 0, term: null, since: null },
    nodes: [],
    members: [],
    scrub: null,
    last_backup: null,
  }
}
