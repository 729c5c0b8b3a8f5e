/**
 * Lists the queries, statements, jobs and events of all nodes. Each row gets its node, and a key that is unique in the cluster.
 * A single server reports only its own, and such a row has no `nodeId`.
 */

import type { NodeWork, ServerSample } from '../../client/documents/server-sample.ts'
import { type Line, lineOf, span } from '../text/line.ts'
import { labelOf, labelWidth } from './node-label.ts'
import { type DisplayColumn, textColumn } from './table.ts'

type List = 'queries' | 'statements' | 'jobs' | 'events'

export type OnNode<Item> = Item & { readonly key: string; readonly nodeId?: number; readonly nodeName: string }

export const queriesOf = (sample: ServerSample | null) =>
  gather(
    sample,
    'queries',
    ({ id }) => id,
    (a, b) => b.ageSeconds - a.ageSeconds,
  )

export const statementsOf = (sample: ServerSample | null) =>
  gather(
    sample,
    'statements',
    ({ database, fingerprint }) => `${database} ${fingerprint}`,
    (a, b) => b.totalSeconds - a.totalSeconds,
  )

/** Oldest first. */
export const jobsOf = (sample: ServerSample | null) =>
  gather(
    sample,
    'jobs',
    ({ id }) => id,
    (a, b) => Date.parse(a.startedAt) - Date.parse(b.startedAt),
  )

/** Oldest first. */
export const eventsOf = (sample: ServerSample | null) =>
  gather(
    sample,
    'events',
    ({ sequence }) => String(sequence),
    (a, b) => Date.parse(a.time) - Date.parse(b.time),
  )

export function hasNodeWork(sample: ServerSample | null): boolean {
  return sample?.nodes.some(({ work }) => work) ?? false
}

export function nodeColumns(sample: ServerSample | null): DisplayColumn[] {
  return hasNodeWork(sample) ? [textColumn('node', 'NODE', labelWidth(sample, 7))] : []
}

/** A list must not look complete when it lacks a node. */
export function missingNodeLines(sample: ServerSample | null): Line[] {
  if (sample === null || sample.nodes.length <= 1) return []
  const names = sample.nodes.filter(({ work }) => !work).map(({ id }) => `${labelOf(sample, id)} (no answer)`)
  if (names.length === 0) return []
  const text = hasNodeWork(sample)
    ? `not included: ${names.join(', ')}`
    : 'this server does not report on the other nodes'
  return [lineOf(span(` ▲ ${text}`, 'warning'))]
}

function gather<Name extends List, Item extends NodeWork[Name][number]>(
  sample: ServerSample | null,
  name: Name,
  idOf: (item: Item) => string,
  compare: (a: Item, b: Item) => number,
): OnNode<Item>[] {
  if (sample === null) return []
  const itemsOf = (lists: Pick<NodeWork, List>) => lists[name] as readonly Item[]
  if (!hasNodeWork(sample)) return itemsOf(sample).map((item) => ({ key: idOf(item), nodeName: '', ...item }))
  return sample.nodes
    .flatMap(({ id, work }) =>
      work
        ? itemsOf(work).map((item) => ({
            key: `${idOf(item)} on ${id}`,
            nodeId: work.node,
            nodeName: labelOf(sample, id),
            ...item,
          }))
        : [],
    )
    .sort(compare)
}
