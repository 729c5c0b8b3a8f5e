/** View 1: six charts, the nodes, the problems that need attention, and the last events. */

import { hasAnswered, hasFiles, type NodeSample, type ServerSample } from '../../client/documents/server-sample.ts'
import { BLIND_TEXT, isBlind } from '../model/freshness.ts'
import { valuesOf } from '../model/history.ts'
import { labelOf, labelWidth } from '../model/node-label.ts'
import { eventsOf } from '../model/node-work.ts'
import { NO_RATES } from '../model/rates.ts'
import {
  type DisplayCell,
  type DisplayTable,
  flexibleColumn,
  numberCell,
  numberColumn,
  textCell,
  textColumn,
} from '../model/table.ts'
import type { TopState } from '../model/top-state.ts'
import { type Line, lineOf, lineWidth, span, wrapBeside } from '../text/line.ts'
import { bar, sparkline } from '../text/sparkline.ts'
import { markedState, markOf } from '../text/state-mark.ts'
import {
  formatAbout,
  formatBytes,
  formatClock,
  formatCount,
  formatLatency,
  formatRate,
  formatShare,
  formatSpan,
  UNKNOWN,
} from '../text/units.ts'
import { type Chart, chartLines, tallChartLines } from './chart-panel.ts'
import type { Panel, View } from './view.ts'

/** Below this width all charts share one line. */
const CHARTS_WIDTH_MIN = 72

const CPU_BAR_WIDTH = 5

export const overviewView: View = {
  table: nodeTable,
  above: (state, width) => (state.sample === null ? [] : [chartPanel(state, width)]),
  below: (state, width) => (state.sample === null ? [] : [attentionPanel(state, width), eventPanel(state, width)]),
  open: ({ sample }, row) => ({ kind: 'node', id: row.id, title: labelOf(sample, row.id), text: '' }),
  detail: () => null,
  actions: [],
}

/** The views 1 and 2 share this table. */
export function nodeTable(state: TopState): DisplayTable {
  return {
    columns: [
      flexibleColumn('node', 'NODE', labelWidth(state.sample, 5)),
      textColumn('state', 'STATE', 10),
      textColumn('role', 'ROLE', 8, 3),
      numberColumn('writes', 'WRITES/s', 8, 2),
      numberColumn('lag', 'LAG', 6),
      numberColumn('wal', 'WAL', 8, 4),
      numberColumn('memtable', 'MEMTABLE', 8, 7),
      numberColumn('files', 'FILES', 5, 8),
      textColumn('cpu', 'CPU', 10, 5),
      numberColumn('rss', 'RSS', 8, 9),
      textColumn('disk', 'DISK FREE', 15),
      numberColumn('up', 'UP', 6, 6),
    ],
    rows: (state.sample?.nodes ?? []).map((node) => ({ id: node.id, cells: nodeCells(node, state) })),
    emptyText: 'no node responds',
    isText: false,
  }
}

function nodeCells(node: NodeSample, state: TopState): Record<string, DisplayCell> {
  const isDown = !hasAnswered(node)
  // The last sample cannot tell who is up now.
  const [word, role] = state.connection.kind === 'lost' ? ['unknown', ''] : [node.state, node.role]
  const { writes, cpu } = (isDown ? undefined : state.rates?.nodes.get(node.id)) ?? NO_RATES
  const known = <T>(value: T): T | null => (isDown ? null : value)
  const ofEngine = <T>(value: T): T | null => (isDown || !hasFiles(state.sample) ? null : value)
  return {
    node: textCell(labelOf(state.sample, node.id), 'bold'),
    state: { text: markedState(word), value: word, tone: markOf(word).tone },
    role: textCell(role),
    writes: numberCell(writes, formatRate),
    lag: numberCell(node.lagSeconds, formatSpan, (node.lagSeconds ?? 0) > 60 ? 'warning' : 'plain'),
    wal: numberCell(ofEngine(node.walBytes), formatBytes),
    memtable: numberCell(ofEngine(node.memtableBytes), formatBytes),
    files: numberCell(ofEngine(node.fileCount), formatCount),
    cpu: cpuCell(cpu, state),
    rss: numberCell(known(node.rssBytes), formatBytes),
    disk: diskCell(node),
    up: numberCell(known(node.uptimeSeconds), formatSpan),
  }
}

function cpuCell(cpu: number | null, { settings }: TopState): DisplayCell {
  if (cpu === null) return numberCell(null, () => UNKNOWN)
  const text = `${formatShare(cpu).padStart(4)} ${bar(cpu, CPU_BAR_WIDTH, settings.charts)}`
  return { text, value: cpu, tone: cpu > 0.9 ? 'warning' : 'plain' }
}

function diskCell(node: NodeSample): DisplayCell {
  const { disk } = node
  const fullInSeconds = node.disk.fullInSeconds
  if (disk.totalBytes === 0) return numberCell(null, () => UNKNOWN)
  const forecast = fullInSeconds === null ? '' : ` (${formatAbout(fullInSeconds)})`
  const isUrgent = fullInSeconds !== null && fullInSeconds < 7 * 86_400
  const text = `${formatBytes(disk.freeBytes)}${forecast}`
  return { text, value: disk.freeBytes, tone: isUrgent ? 'warning' : 'plain' }
}

function chartPanel(state: TopState, width: number): Panel {
  const charts = trafficCharts(state)
  const lines = width >= CHARTS_WIDTH_MIN ? chartLines(state, charts, width) : [chartSummary(state, width)]
  const grow = (freeLineCount: number) => [
    ...(tallChartLines(state, charts, width, lines.length + freeLineCount) ?? lines),
    [],
  ]
  return { shrinkRank: 1, lineCountMin: 1, lines: [...lines, []], grow }
}

export function trafficCharts(state: TopState): readonly Chart[] {
  const total = state.rates?.total ?? NO_RATES
  const errorTone = (total.errors ?? 0) > 0 ? 'warning' : 'accent'
  return [
    { title: 'WRITES/s', name: 'writes', value: total.writes, format: formatRate, tone: 'accent' },
    { title: 'POINTS/s', name: 'points', value: total.points, format: formatRate, tone: 'accent' },
    { title: 'ERRORS/s', name: 'errors', value: total.errors, format: formatRate, tone: errorTone },
    { title: 'QUERIES/s', name: 'queries', value: total.queries, format: formatRate, tone: 'accent' },
    { title: 'p99 WRITE', name: 'writeP99', value: total.writeP99Seconds, format: formatLatency, tone: 'accent' },
    { title: 'p99 QUERY', name: 'queryP99', value: total.queryP99Seconds, format: formatLatency, tone: 'accent' },
  ]
}

function chartSummary(state: TopState, width: number): Line {
  const { writes, errors, writeP99Seconds } = state.rates?.total ?? NO_RATES
  const left = lineOf(span(' writes/s ', 'dim'), span(formatRate(writes), 'bold'), ' ')
  const right = lineOf(
    span('  p99 ', 'dim'),
    span(formatLatency(writeP99Seconds), 'bold'),
    span('  errors ', 'dim'),
    span(formatRate(errors), 'bold'),
  )
  const sparkWidth = Math.min(20, width - lineWidth(left) - lineWidth(right))
  const values = valuesOf(state.history, state.settings.windowMs, 'writes')
  return [...left, span(sparkline(values, sparkWidth, state.settings.charts), 'accent'), ...right]
}

function attentionPanel(state: TopState, width: number): Panel {
  const items = state.attention.map(({ severity, text }, i) => {
    const { sign, tone } = markOf(severity)
    return wrapBeside(lineOf(i === state.attentionIndex ? '▸' : ' ', span(sign, tone), ' '), text, width - 1)
  })
  if (isBlind(state)) items.unshift(wrapBeside(lineOf(' ', span('▲', 'warning'), ' '), BLIND_TEXT, width - 1))
  else if (items.length === 0) items.push([lineOf(' ', span('✓', 'ok'), ' nothing needs attention')])
  const backup = state.attention.some(({ id }) => id === 'backup') ? [] : backupLines(state.sample)
  const panel = listPanel('ATTENTION', items, 'press n for the next')
  return { ...panel, shrinkRank: 3, lineCountMin: 2 + items[0].length, lines: [...panel.lines, ...backup] }
}

/** A low terminal loses whole items, and the title counts them. Only the first item is ever cut. */
function listPanel(title: string, items: readonly Line[][], wayToRest: string): Pick<Panel, 'lines' | 'shrink'> {
  const linesOf = (itemCount: number): Line[] => {
    const rest = itemCount < items.length ? `  ${itemCount} of ${items.length}; ${wayToRest}` : ''
    return [[], lineOf(span(` ${title}${rest}`, 'dim')), ...items.slice(0, itemCount).flat()]
  }
  const shrink = (lineCount: number): Line[] => {
    const lastIndex = items.findLastIndex((_, i) => linesOf(i + 1).length <= lineCount)
    return lineCount <= 2 ? [] : linesOf(Math.max(1, lastIndex + 1)).slice(0, lineCount)
  }
  return { lines: linesOf(items.length), shrink }
}

/** Shows the age of the last backup, also when no limit for the age is configured. */
function backupLines(sample: ServerSample | null): Line[] {
  if (sample === null || sample.backup === null || sample.backup.time === '') return []
  const { time, isWhole, isVerified } = sample.backup
  const age = formatSpan((Date.parse(sample.time) - Date.parse(time)) / 1000)
  const more = `${isVerified ? ', verified' : ''}${isWhole ? '' : ', partial'}`
  return [lineOf(' ', span(isWhole ? '✓' : '·', isWhole ? 'ok' : 'dim'), ` last backup ${age} ago${more}`)]
}

function eventPanel({ sample }: TopState, width: number): Panel {
  const events = eventsOf(sample).slice(-6).reverse()
  if (events.length === 0) return { shrinkRank: 2, lineCountMin: 0, lines: [] }
  const items = events.map(({ time, level, nodeName, text }) => {
    const { sign, tone } = markOf(level)
    const lead = lineOf(' ', span(formatClock(time), 'dim'), ' ', span(sign, tone), ' ')
    return wrapBeside(lead, nodeName ? `${nodeName}: ${text}` : text, width - 1)
  })
  return { ...listPanel('EVENTS', items, '9 shows all'), shrinkRank: 4, lineCountMin: 0 }
}
