/**
 * Lists what needs attention, worst first, each with the view that shows more. The health word comes from the reasons of
 * the server's verdict alone, as in `debug status`. Everything that only the dashboard sees is a notice.
 */

import type { NodeSample, ServerSample } from '../../client/documents/server-sample.ts'
import type { StatusNotice } from '../../client/health/node-reasons.ts'
import { textWithNode } from '../../client/health/text-with-node.ts'
import { SECTIONS } from '../../client/sections/sections.ts'
import { formatAbout, formatBytes, formatLatency, formatRate, formatShare, formatSpan } from '../text/units.ts'
import { labelOf } from './node-label.ts'
import { jobsOf, queriesOf } from './node-work.ts'
import type { Rates } from './rates.ts'
import type { ViewId } from './view-id.ts'

const SEVERITIES = ['critical', 'warning', 'notice'] as const

export type Severity = (typeof SEVERITIES)[number]

export interface AttentionItem {
  /** The same problem has the same id in each sample. */
  readonly id: string
  readonly severity: Severity
  readonly text: string
  readonly view: ViewId
  /** Row to select in that view; '' = none. */
  readonly rowId: string
}

export interface Health {
  readonly word: 'healthy' | 'degraded' | 'critical'
  readonly reason: string
}

const FULL_IN_SECONDS_NOTICED = 7 * 86_400
const DISK_FREE_SHARE_MIN = 0.05
const SLOW_QUERY_SECONDS = 60
/** The event loop of a healthy server is late by only a few milliseconds. */
const EVENT_LOOP_DELAY_SECONDS_MAX = 0.25
const MERGE_QUEUE_COUNT_MAX = 200

/** By the code of a reason: the start of its id, and its view. Other codes are their own id, in the view of nodes. */
const PLACES: Readonly<Record<string, readonly [kind: string, view: ViewId]>> = {
  node_away: ['down', 'nodes'],
  read_only: ['read-only', 'nodes'],
  data_damaged: ['probe stored data', 'nodes'],
  certificate_ends: ['probe certificate', 'nodes'],
  clock_differs: ['probe clock', 'nodes'],
  node_behind: ['lag', 'replication'],
  no_leader: ['no_leader', 'raft'],
  flush_failed: ['flush', 'storage'],
  disk_full: ['disk-free', 'storage'],
  disk_tight: ['disk-free', 'storage'],
  disk_filling: ['disk-forecast', 'storage'],
  backup_overdue: ['backup', 'jobs'],
  ...Object.fromEntries(SECTIONS.flatMap(({ places = {} }) => Object.entries(places))),
}

export function listAttention(sample: ServerSample, rates: Rates | null): readonly AttentionItem[] {
  const judged =
    sample.verdict === null ? sample.nodes.flatMap((node) => probeItems(node, sample)) : verdictItems(sample)
  const noticed = [
    ...sample.nodes.flatMap((node) => nodeItems(node, sample, rates)),
    ...queryItems(sample),
    ...jobItems(sample),
    ...storageItems(sample),
  ].filter(({ id }) => judged.every((item) => item.id !== id))
  return [...judged, ...noticed].sort((a, b) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity))
}

export function healthOf(sample: ServerSample, items: readonly AttentionItem[]): Health {
  const worst = items[0]
  if (worst === undefined || worst.severity === 'notice') return { word: 'healthy', reason: '' }
  const troubled = sample.nodes.filter(({ state }) => state !== 'active')
  const reason =
    sample.nodes.length > 1 && troubled.length > 0
      ? `${troubled.length} of ${sample.nodes.length} nodes ${troubled[0].state}`
      : worst.text
  return { word: worst.severity === 'critical' ? 'critical' : 'degraded', reason }
}

function verdictItems(sample: ServerSample): AttentionItem[] {
  const { reasons = [], notices = [] } = sample.verdict ?? {}
  const items = [
    ...reasons.map((reason) => itemOf(reason, reason.severity, sample)),
    ...notices.map((notice) => itemOf(notice, 'notice', sample)),
  ]
  // Several clients or queries may have the same code.
  const counts = new Map<string, number>()
  return items.map((item) => {
    const count = (counts.get(item.id) ?? 0) + 1
    counts.set(item.id, count)
    return count === 1 ? item : { ...item, id: `${item.id} ${count}` }
  })
}

function itemOf({ code, node, text }: StatusNotice, severity: Severity, sample: ServerSample): AttentionItem {
  const { nodes } = sample
  const [kind, view] = PLACES[code] ?? [code, code.startsWith('refused_') ? 'clients' : 'nodes']
  const isOfNode = !['jobs', 'log', 'clients'].includes(view)
  const nodeId = !isOfNode ? '' : nodes.length === 1 ? nodes[0].id : node === 0 ? '' : `node ${node}`
  return {
    id: `${kind} ${nodeId}`.trim(),
    severity,
    text: isOfNode ? textWithNode(sample, { node, text }) : text,
    view,
    rowId: view === 'nodes' ? nodeId : '',
  }
}

/** For a sample without a verdict: that of InfluxDB. */
function probeItems(node: NodeSample, sample: ServerSample): AttentionItem[] {
  const failed = node.probes.filter(({ isPassing }) => !isPassing)
  const severity = node.isReadOnly ? 'critical' : 'warning'
  return [
    ...(node.state === 'active' ? [] : [nodeItem(node, sample, node.state, `is ${node.state}`)]),
    ...failed.map(({ name, message }) => nodeItem(node, sample, `probe ${name}`, `${name}: ${message}`)),
  ].map((item) => ({ ...item, severity }))
}

function nodeItems(node: NodeSample, sample: ServerSample, rates: Rates | null): AttentionItem[] {
  const { id, disk, eventLoopDelaySeconds, refusals } = node
  const items: AttentionItem[] = []
  const add = (kind: string, text: string, view: ViewId) => items.push(nodeItem(node, sample, kind, text, view))
  const share = disk.freeBytes / disk.totalBytes
  if (share < DISK_FREE_SHARE_MIN) {
    add('disk-free', `disk has ${formatBytes(disk.freeBytes)} left (${formatShare(share)})`, 'storage')
  }
  const fullInSeconds = node.disk.fullInSeconds
  if (fullInSeconds !== null && fullInSeconds < FULL_IN_SECONDS_NOTICED) {
    add('disk-forecast', `disk full in about ${formatAbout(fullInSeconds)} at today's rate`, 'storage')
  }
  if (eventLoopDelaySeconds > EVENT_LOOP_DELAY_SECONDS_MAX) {
    add('event-loop', `event loop is delayed by ${formatLatency(eventLoopDelaySeconds)}`, 'nodes')
  }
  const serverErrors = rates?.nodes.get(id)?.serverErrors ?? 0
  if (serverErrors > 0 && refusals.length === 0) {
    add('errors', `${formatRate(serverErrors)} server errors per second`, 'log')
  }
  return items
}

function nodeItem(
  { id }: NodeSample,
  sample: ServerSample,
  kind: string,
  text: string,
  view: ViewId = 'nodes',
): AttentionItem {
  const who = sample.nodes.length === 1 ? '' : `${labelOf(sample, id)} `
  return { id: `${kind} ${id}`, severity: 'notice', text: `${who}${text}`, view, rowId: view === 'nodes' ? id : '' }
}

function queryItems(sample: ServerSample): AttentionItem[] {
  const slow = queriesOf(sample).filter(({ ageSeconds }) => ageSeconds > SLOW_QUERY_SECONDS)
  if (slow.length === 0) return []
  const oldest = slow.reduce((a, b) => (a.ageSeconds > b.ageSeconds ? a : b))
  const what = slow.length === 1 ? 'a query has' : `${slow.length} queries have`
  const text = `${what} been running for ${formatSpan(oldest.ageSeconds)}`
  return [{ id: 'slow-queries', severity: 'notice', text, view: 'queries', rowId: oldest.key }]
}

function jobItems(sample: ServerSample): AttentionItem[] {
  return jobsOf(sample)
    .filter(({ state }) => state === 'failed')
    .map(({ key: id, kind, message }) => ({
      id: `job ${id}`,
      severity: 'notice' as const,
      text: `${kind} failed: ${message}`,
      view: 'jobs' as const,
      rowId: id,
    }))
}

function storageItems({ storage }: ServerSample): AttentionItem[] {
  const { mergeQueueCount, mergeQueueBytes } = storage
  if (mergeQueueCount <= MERGE_QUEUE_COUNT_MAX) return []
  const text = `${mergeQueueCount} merges are waiting (${formatBytes(mergeQueueBytes)})`
  return [{ id: 'merge-queue', severity: 'notice', text, view: 'storage', rowId: '' }]
}
