/**
 * Finds the problems of one node: its disk, its data, its lag. Pure. Members tell each other about themselves, so `debug status`
 * reports these problems on any node of a cluster.
 */

import { type ClusterDocument, type ClusterNodeView, membersOf } from '../documents/cluster-documents.ts'
import { nameOfNode } from '../documents/node-names.ts'
import { readNodeSample } from '../documents/server-sample.ts'
import { METADATA_PROBLEM } from '../sections/metadata-section.ts'
import { SAFETY_PROBLEM } from '../sections/safety-section.ts'
import type { Problem } from '../sections/section.ts'
import { SECTIONS } from '../sections/sections.ts'
import { counted, formatSeconds } from '../text/format-number.ts'

export interface StatusReason extends Problem {
  readonly node: number
}

/** Unlike a reason, it changes no state and no exit code. */
export type StatusNotice = Omit<StatusReason, 'severity'>

const MIB = 2 ** 20
const FREE_CRITICAL = 256 * MIB
const FREE_SHARE_WARNED = 0.1
const FREE_WARNED = 5 * 1024 * MIB
/** A later date is too uncertain for an alarm: retention may free the space before. */
const FULL_IN_SECONDS_WARNED = 86_400
/** From this lag on, balancers ask other nodes. */
const BEHIND_SECONDS_MAX = 10

export const MEMBER_DAMAGE_HINT =
  'the node gets lost rows from the others automatically; if this persists, run hyperbyte debug damage on that node'
const ASK_THERE = 'hyperbyte debug status on that node says more'

export const BACKUP_CALL_PROBE = 'influx backup'
export const BACKUP_CALL_PROBLEM = {
  code: 'influx_backup_refused',
  severity: 'warning',
  hint: 'change that job to hyperbyte backup --host URL --repo DIR, or to hyperbyte restore. The warning ends two days after the last call',
} as const

/** By the name of the probe that fails. */
const PROBE_PROBLEMS = new Map<string, Omit<Problem, 'text'>>([
  ['ready', { code: 'read_only', severity: 'critical', hint: 'check its disk: run hyperbyte doctor on that node' }],
  ['stored data', { code: 'data_damaged', severity: 'critical', hint: MEMBER_DAMAGE_HINT }],
  ['safety check', SAFETY_PROBLEM],
  [BACKUP_CALL_PROBE, BACKUP_CALL_PROBLEM],
  ['metadata', { ...METADATA_PROBLEM, hint: ASK_THERE }],
  ['certificate', { code: 'certificate_ends', severity: 'warning', hint: ASK_THERE }],
  ...SECTIONS.flatMap(({ key, outage }) =>
    outage ? [[key, { code: outage.code, severity: 'critical', hint: ASK_THERE }] as const] : [],
  ),
])

/** The health problems of all members except the one that answers. Each text names its node. */
export function reasonsOfOthers(cluster: ClusterDocument): StatusReason[] {
  return membersOf(cluster).flatMap(({ id, state, behind_s: behind }) => {
    const view = cluster.views.find(({ node }) => node === id)
    if (id === cluster.node || view?.fault !== undefined) return []
    const problems = [
      ...(view === undefined ? [] : problemsIn(view)),
      ...(state === 'active' ? lagProblems(behind ?? 0) : []),
    ]
    const name = nameOfNode(cluster.nodes, id)
    return problems.map((problem) => ({ ...problem, node: id, text: `node ${name}: ${problem.text}` }))
  })
}

function problemsIn({ server, disk_free_bytes: freeBytes }: ClusterNodeView): Problem[] {
  const node = readNodeSample(server)
  const { probes, disk, flushErrorCount } = node
  const failed = probes.flatMap(({ name, isPassing, message }) => {
    const problem = PROBE_PROBLEMS.get(name)
    if (isPassing || problem === undefined) return []
    return [{ ...problem, text: name === 'certificate' ? `certificate: ${message}` : message }]
  })
  const fullInSeconds = node.disk.fullInSeconds
  return [...failed, ...diskProblems({ freeBytes, totalBytes: disk.totalBytes, fullInSeconds, flushErrorCount })]
}

interface DiskFacts {
  readonly freeBytes: number
  readonly totalBytes: number
  readonly fullInSeconds: number | null
  readonly flushErrorCount: number
}

export function diskProblems({ freeBytes, totalBytes, fullInSeconds, flushErrorCount }: DiskFacts): Problem[] {
  const problems: Problem[] = []
  if (flushErrorCount > 0) {
    const text = `${counted(flushErrorCount, 'flush', 'flushes')} failed since the start`
    problems.push({ code: 'flush_failed', severity: 'warning', text, hint: 'read the server log' })
  }
  // The disk could not be read.
  if (freeBytes === 0 && totalBytes === 0) return problems
  const text = `${Math.round(freeBytes / MIB)} MiB of disk free`
  if (freeBytes < FREE_CRITICAL) {
    const hint = 'free disk space now, or the server will refuse writes'
    problems.push({ code: 'disk_full', severity: 'critical', text, hint })
  } else if (freeBytes < FREE_WARNED && freeBytes < totalBytes * FREE_SHARE_WARNED) {
    const hint = 'free disk space, or shorten a retention policy'
    problems.push({ code: 'disk_tight', severity: 'warning', text, hint })
  } else if (fullInSeconds !== null && fullInSeconds < FULL_IN_SECONDS_WARNED) {
    const forecast = `the disk is full in about ${formatSeconds(fullInSeconds)} at the rate of the last hours`
    const hint = 'free disk space, or shorten a retention policy'
    problems.push({ code: 'disk_filling', severity: 'warning', text: forecast, hint })
  }
  return problems
}

function lagProblems(seconds: number): Problem[] {
  if (seconds <= BEHIND_SECONDS_MAX) return []
  const hint = `it catches up automatically; if this persists, ${ASK_THERE}`
  return [{ code: 'node_behind', severity: 'warning', text: `${formatSeconds(seconds)} behind the others`, hint }]
}
