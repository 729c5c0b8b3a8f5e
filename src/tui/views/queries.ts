/** View 6: running queries, and all statements since the start, where those that differ only in values count together. */

import type { RunningQuerySample, StatementSample } from '../../client/documents/server-sample.ts'
import { nodeColumns, type OnNode, queriesOf, statementsOf } from '../model/node-work.ts'
import {
  type DisplayColumn,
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
import {
  type Confirmation,
  type Crumb,
  crumbOf,
  type DetailRequest,
  detailKey,
  type TopState,
} from '../model/top-state.ts'
import { lineOf, span } from '../text/line.ts'
import { formatBytes, formatClock, formatCount, formatLatency, formatSpan } from '../text/units.ts'
import { MISSING_NODES, type View } from './view.ts'

const SLOW_SECONDS = 60

export const queriesView: View = {
  table: (state) => {
    const crumb = state.crumbs.at(-1)
    if (crumb?.kind === 'explain') return explainPage(state)
    if (crumb?.kind === 'query') return queryPage(state, crumb)
    if (crumb?.kind === 'statement') return statementPage(state, crumb)
    return state.queryTable === 'running' ? runningTable(state) : statementTable(state)
  },
  above: (state) => {
    if (state.crumbs.length > 0) return []
    const isRunning = state.queryTable === 'running'
    const line = lineOf(
      ' ',
      span(`${isRunning ? '▸' : ' '}running ${queriesOf(state.sample).length}`, isRunning ? 'bold' : 'dim'),
      '   ',
      span(`${isRunning ? ' ' : '▸'}statements ${statementsOf(state.sample).length}`, isRunning ? 'dim' : 'bold'),
      span('   t switches', 'dim'),
    )
    return [{ shrinkRank: 2, lineCountMin: 1, lines: [line, []] }]
  },
  below: MISSING_NODES,
  open: (state, row) => {
    if (state.crumbs.length > 0) return null
    const kind = state.queryTable === 'running' ? 'query' : 'statement'
    const text = String(row.cells['text'].value)
    return { kind, id: row.id, title: kind === 'query' ? `query ${row.id}` : 'statement', text }
  },
  detail: explainRequest,
  actions: [
    { key: 'K', title: 'kill query', prepare: prepareKill },
    { key: 'e', title: 'explain', prepare: prepareExplain },
  ],
}

function runningTable({ sample }: TopState): DisplayTable {
  return {
    columns: [
      ...nodeColumns(sample),
      numberColumn('id', 'ID', 6),
      numberColumn('age', 'AGE', 8),
      textColumn('db', 'DATABASE', 14, 3),
      textColumn('user', 'USER', 10, 5),
      // Not every server knows the client.
      ...(queriesOf(sample).some(({ client }) => client !== '') ? [textColumn('client', 'CLIENT', 21, 7)] : []),
      textColumn('status', 'STATUS', 8, 6),
      numberColumn('rows', 'ROWS', 7, 4),
      numberColumn('memory', 'MEMORY', 8, 2),
      ...panelColumns(queriesOf(sample)),
      flexibleColumn('text', 'QUERY', 20),
    ],
    rows: queriesOf(sample).map((query) => ({ id: query.key, cells: runningCells(query) })),
    emptyText: 'no query is running',
    isText: false,
  }
}

/** A panel's name says more than the start of its query, so a narrow screen keeps it longest. */
function panelColumns(rows: readonly { readonly panel: string }[]): DisplayColumn[] {
  return rows.some(({ panel }) => panel) ? [textColumn('panel', 'PANEL', 24, 1)] : []
}

function runningCells(query: OnNode<RunningQuerySample>): Row['cells'] {
  return {
    node: textCell(query.nodeName),
    id: shownCell(query.id, Number(query.id)),
    age: numberCell(query.ageSeconds, formatLatency, query.ageSeconds > SLOW_SECONDS ? 'warning' : 'plain'),
    db: textCell(query.database),
    user: textCell(query.user),
    client: textCell(query.client),
    panel: textCell(query.panel),
    status: textCell(query.status),
    rows: numberCell(query.rowCount, formatCount),
    memory: numberCell(query.memoryBytes, formatBytes),
    text: textCell(query.text),
  }
}

function statementTable({ sample }: TopState): DisplayTable {
  return {
    columns: [
      ...nodeColumns(sample),
      numberColumn('calls', 'CALLS', 7),
      numberColumn('total', 'TOTAL', 8, 4),
      numberColumn('mean', 'MEAN', 8),
      numberColumn('p99', 'P99', 8, 2),
      numberColumn('max', 'MAX', 8, 6),
      numberColumn('rows', 'ROWS', 7, 3),
      numberColumn('errors', 'ERRORS', 6, 5),
      textColumn('db', 'DATABASE', 14, 7),
      ...panelColumns(statementsOf(sample)),
      flexibleColumn('text', 'STATEMENT', 20),
    ],
    rows: statementsOf(sample).map((statement) => ({
      id: statement.key,
      cells: statementCells(statement),
    })),
    emptyText: 'no statement has been run yet',
    isText: false,
  }
}

function statementCells(statement: OnNode<StatementSample>): Row['cells'] {
  return {
    node: textCell(statement.nodeName),
    calls: numberCell(statement.callCount, formatCount),
    total: numberCell(statement.totalSeconds, formatLatency),
    mean: numberCell(meanOf(statement), formatLatency),
    p99: numberCell(statement.p99Seconds, formatLatency),
    max: numberCell(statement.maxSeconds, formatLatency),
    rows: numberCell(statement.rowCount, formatCount),
    errors: numberCell(statement.errorCount, formatCount, statement.errorCount > 0 ? 'warning' : 'plain'),
    db: textCell(statement.database),
    panel: textCell(statement.panel),
    text: textCell(statement.fingerprint),
  }
}

function meanOf({ callCount, totalSeconds }: StatementSample): number | null {
  return callCount === 0 ? null : totalSeconds / callCount
}

/** A query that has ended keeps its text. */
function queryPage({ sample }: TopState, { id, text }: Crumb): DisplayTable {
  const query = queriesOf(sample).find(({ key }) => key === id)
  const head =
    query === undefined
      ? [' the query has ended']
      : [
          ` running for   ${formatSpan(query.ageSeconds)}`,
          ` database      ${query.database}`,
          ` user          ${query.user === '' ? 'none' : query.user}${query.client === '' ? '' : ` from ${query.client}`}`,
          ...(query.panel ? [` panel         ${query.panel}`] : []),
          ` rows          ${formatCount(query.rowCount)}`,
          ` memory        ${formatBytes(query.memoryBytes)}`,
        ]
  return textTable([...head, '', ...statementLines(query?.text ?? text)])
}

function statementPage({ sample }: TopState, { id, text }: Crumb): DisplayTable {
  const statement = statementsOf(sample).find(({ key }) => key === id)
  const head =
    statement === undefined
      ? [' this statement is no longer among the most frequent ones']
      : [
          ` calls         ${statement.callCount}, ${statement.errorCount} of them failed`,
          ` time          mean ${formatLatency(meanOf(statement))}, p99 ${formatLatency(statement.p99Seconds)}, max ${formatLatency(statement.maxSeconds)}, total ${formatLatency(statement.totalSeconds)}`,
          ` rows          ${formatCount(statement.rowCount)} in total`,
          ` database      ${statement.database}`,
          ...(statement.panel ? [` slowest panel ${statement.panel}`] : []),
          ` last          ${formatClock(statement.lastAt)} UTC`,
        ]
  return textTable([...head, '', ...statementLines(text)])
}

/** Puts each clause on its own line. */
function statementLines(text: string): string[] {
  return text
    .replace(/\s+(FROM|WHERE|GROUP BY|ORDER BY|LIMIT|SLIMIT|INTO|fill\()/g, '\n  $1')
    .split('\n')
    .map((line) => ` ${line}`)
}

function prepareKill(state: TopState, row: Row | null): Confirmation | string | null {
  const crumb = state.crumbs.at(-1)
  const isRow = crumb === undefined && state.queryTable === 'running' && row !== null
  if (!isRow && crumb?.kind !== 'query') return null
  const query = queriesOf(state.sample).find(({ key }) => key === (crumb?.id ?? row!.id))
  if (query === undefined) return 'the query has ended'
  return {
    title: `kill query ${query.key}?`,
    lines: [query.text],
    action: { kind: 'kill-query', id: query.id, node: query.nodeId },
  }
}

function prepareExplain(state: TopState, row: Row | null): Crumb | string | null {
  const crumb = state.crumbs.at(-1)
  const query = crumb?.kind === 'query' ? crumb : null
  const isRow = crumb === undefined && state.queryTable === 'running' && row !== null
  if (query === null && !isRow) return null
  const text = query?.text ?? String(row!.cells['text'].value)
  if (text.startsWith('/* SQL */')) return 'this statement is SQL, and top can explain only InfluxQL'
  return /^\s*select/i.test(text) ? { kind: 'explain', id: query?.id ?? row!.id, title: 'plan', text } : null
}

function explainRequest(state: TopState): DetailRequest | null {
  const crumb = crumbOf(state, 'explain')
  if (crumb === undefined) return null
  const database = queriesOf(state.sample).find(({ key }) => key === crumb.id)?.database ?? ''
  return { kind: 'explain', database, text: crumb.text }
}

function explainPage(state: TopState): DisplayTable {
  const request = explainRequest(state)
  const answer = request === null ? undefined : state.details[detailKey(request)]
  if (answer === undefined) return textTable([], 'asking the server…')
  if (answer.kind === 'text') return textTable(answer.text.split('\n').map((line) => ` ${line}`))
  return textTable([], answer.kind === 'failed' ? answer.reason : '')
}
