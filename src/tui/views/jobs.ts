/** View 8: backups, restores, backfills and compactions with their progress, speed, remaining time and errors. */

import type { JobSample } from '../../client/documents/server-sample.ts'
import { eventsOf, jobsOf, nodeColumns, type OnNode } from '../model/node-work.ts'
import {
  type DisplayTable,
  flexibleColumn,
  numberCell,
  numberColumn,
  type Row,
  shownCell,
  textCell,
  textColumn,
  textTable,
} from '../model/table.ts'
import { type Confirmation, crumbOf, type TopState } from '../model/top-state.ts'
import { bar } from '../text/sparkline.ts'
import { markedState, markOf } from '../text/state-mark.ts'
import { formatBytes, formatClock, formatShare, formatSpan, UNKNOWN } from '../text/units.ts'
import { MISSING_NODES, NO_PANELS, type View } from './view.ts'

const BAR_WIDTH = 12

export const jobsView: View = {
  table: (state) => {
    const crumb = crumbOf(state, 'job')
    return crumb === undefined ? jobTable(state) : jobPage(state, crumb.id)
  },
  above: NO_PANELS,
  below: MISSING_NODES,
  open: (state, row) =>
    state.crumbs.length === 0 ? { kind: 'job', id: row.id, title: `job ${row.id}`, text: '' } : null,
  detail: () => null,
  actions: [{ key: 'x', title: 'cancel job', prepare: prepareCancel }],
}

function jobTable(state: TopState): DisplayTable {
  return {
    columns: [
      ...nodeColumns(state.sample),
      numberColumn('id', 'ID', 5, 5),
      textColumn('kind', 'KIND', 11),
      textColumn('state', 'STATE', 11),
      textColumn('progress', 'PROGRESS', BAR_WIDTH + 5, 1),
      numberColumn('done', 'DONE', 8, 4),
      numberColumn('rate', 'RATE/s', 8, 6),
      numberColumn('eta', 'ETA', 7, 3),
      numberColumn('took', 'TOOK', 7, 2),
      textColumn('started', 'STARTED', 8, 7),
      flexibleColumn('text', 'WHAT', 16),
    ],
    rows: jobsOf(state.sample)
      .reverse()
      .map((job) => ({ id: job.key, cells: jobCells(job, state) })),
    emptyText: 'no background job has run since the server started',
    isText: false,
  }
}

function jobCells(job: OnNode<JobSample>, { settings, sample }: TopState): Row['cells'] {
  const seconds = secondsOf(job, sample?.time ?? '')
  const isRunning = job.state === 'running'
  return {
    node: textCell(job.nodeName),
    id: shownCell(job.id, Number(job.id)),
    kind: textCell(job.kind),
    state: { text: markedState(job.state), value: job.state, tone: markOf(job.state).tone },
    progress: {
      text: job.progress === null ? UNKNOWN : progressText(job.progress, settings.charts),
      value: job.progress,
      tone: isRunning ? 'accent' : 'dim',
    },
    done: numberCell(job.doneBytes === 0 ? null : job.doneBytes, formatBytes),
    rate: numberCell(isRunning && seconds > 0 ? job.doneBytes / seconds : null, formatBytes),
    eta: numberCell(isRunning ? job.etaSeconds : null, formatSpan),
    took: numberCell(seconds, formatSpan),
    started: shownCell(formatClock(job.startedAt), job.startedAt),
    text: textCell(job.message === '' ? job.title : `${job.title}: ${job.message}`),
  }
}

function progressText(progress: number, charts: TopState['settings']['charts']): string {
  return `${formatShare(progress).padStart(4)} ${bar(progress, BAR_WIDTH, charts)}`
}

function secondsOf({ startedAt, endedAt }: JobSample, now: string): number {
  const seconds = (Date.parse(endedAt === '' ? now : endedAt) - Date.parse(startedAt)) / 1000
  return Number.isFinite(seconds) ? Math.max(0, seconds) : 0
}

function jobPage({ sample }: TopState, id: string): DisplayTable {
  const job = jobsOf(sample).find(({ key }) => key === id)
  if (job === undefined) return textTable([], `job ${id} is no longer listed`)
  const events = eventsOf(sample).filter(({ nodeId, text }) => nodeId === job.nodeId && text.includes(job.title))
  return textTable([
    ` ${job.kind}   ${job.title}`,
    ` state      ${markedState(job.state)}`,
    ` progress   ${formatShare(job.progress)}, ${formatBytes(job.doneBytes)} of ${formatBytes(job.totalBytes)}`,
    ` started    ${job.startedAt}`,
    ` ended      ${job.endedAt === '' ? UNKNOWN : job.endedAt}`,
    ` message    ${job.message === '' ? UNKNOWN : job.message}`,
    '',
    ...events.map(({ time, text }) => ` ${formatClock(time)}  ${text}`),
  ])
}

function prepareCancel({ crumbs, sample }: TopState, row: Row | null): Confirmation | null {
  const id = crumbs.at(-1)?.id ?? row?.id
  const job = jobsOf(sample).find(({ key }) => key === id)
  if (job === undefined || (job.state !== 'running' && job.state !== 'waiting')) return null
  return {
    title: `cancel job ${job.key}?`,
    lines: [`${job.kind} ${job.title}`],
    action: { kind: 'cancel-job', id: job.id, node: job.nodeId },
  }
}
