/**
 * Makes the lines of the whole screen from the state, and the places of tabs, columns and rows for clicks. Returns exactly as
 * many lines as requested, none wider than the terminal. A low terminal loses the events first, then the attention list, then
 * charts, and the table last.
 */

import { isBlind } from '../model/freshness.ts'
import { completions } from '../model/palette.ts'
import { crumbOf, type TopState } from '../model/top-state.ts'
import {
  clean,
  cutLine,
  fitText,
  type Line,
  lineOf,
  lineWidth,
  plainText,
  type StyledText,
  span,
  type Tone,
  toned,
  wrap,
} from '../text/line.ts'
import type { Panel } from '../views/view.ts'
import { allowedActions, missingText, type ShownTable, shownTable, VIEWS } from '../views/views.ts'
import { crumbLine, headerLine, type Tab, tabLines } from './head-lines.ts'
import { type PlacedColumn, type TableWindow, tableLines } from './table-lines.ts'

const COLUMNS_MIN = 40
const ROWS_MIN = 10
/** Panels shrink until the table has this many lines. */
const TABLE_LINES_MIN = 6
/** A lower terminal has no rules, and one line of tabs. */
const ROOMY_HEIGHT_MIN = 14
const MESSAGE_LINES_MAX = 4

export interface ScreenFrame {
  readonly lines: readonly Line[]
  readonly tabs: readonly Tab[]
  readonly tabLineIndex: number
  readonly columns: readonly PlacedColumn[]
  /** Line of the first visible row, directly below the header; -1 = no table. */
  readonly tableLineIndex: number
  readonly firstRow: number
  readonly rowCount: number
}

const GENERAL: readonly (readonly [string, string])[] = [
  ['1 … 9, 0, Tab', 'switch to another view'],
  ['↑ ↓ j k PgUp PgDn g G', 'move the selection'],
  ['Enter, Esc', 'open the selected row, go back'],
  ['s S ← →', 'sort by next column, reverse order, pick a column'],
  ['/', 'filter: text, !text, db:telegraf, rows>10k'],
  [':', 'type a command; Tab completes it'],
  ['n', 'go to the next problem or notice'],
  ['space', 'pause or resume the updates'],
  ['+ -', 'refresh faster, slower'],
  ['w', 'time span of the charts: 1, 5, 15, 60 minutes'],
  ['y', 'copy the selected row to the clipboard'],
  ['p', 'save this view to a text file'],
  ['q, Ctrl-C', 'quit'],
]

const DATA_RANGE = ['w', 'time range of a chart: 24h, 7d, 30d, all, 1h'] as const

/** `height`: the rows of the terminal minus one, because a full screen would scroll. */
export function buildFrame(state: TopState, height: number): ScreenFrame {
  const width = state.columns
  if (width < COLUMNS_MIN || height + 1 < ROWS_MIN) return tooSmall(width, height)
  const rule = lineOf(span('─'.repeat(width), 'dim'))
  const isRoomy = height >= ROOMY_HEIGHT_MIN
  const isRuled = !state.settings.isCompact && isRoomy
  const header = headerLine(state, width)
  const tabs = tabLines(state, { width, lineCount: isRoomy ? 2 : 1 })
  const head = [
    header,
    ...tabs.lines,
    ...(isRuled ? [rule] : []),
    ...(isRoomy ? connectionLines(state, header, width) : []),
    ...failoverLines(state),
    ...(state.crumbs.length > 0 ? [crumbLine(state)] : []),
  ]
  const foot = [...confirmLines(state, width), ...(isRuled ? [rule] : []), ...footLines(state, width)]
  const body = bodyOf(state, width, Math.max(0, height - head.length - foot.length))
  const filler = new Array<Line>(Math.max(0, height - head.length - body.lines.length - foot.length)).fill([])
  const lines = [...head, ...body.lines, ...filler, ...foot].slice(0, height)
  return {
    lines: lines.map((line) => cutLine(line, width)),
    tabs: tabs.tabs,
    tabLineIndex: 1,
    columns: body.table?.columns ?? [],
    tableLineIndex: body.table === null ? -1 : head.length + body.tableFrom + body.table.headerCount,
    firstRow: body.table?.firstRow ?? 0,
    rowCount: body.table?.rowCount ?? 0,
  }
}

/** Says why the connection has failed, if the header has no room for it. Without a sample, the body says it. */
function connectionLines({ connection, sample }: TopState, header: Line, width: number): Line[] {
  if (sample === null || (connection.kind !== 'lost' && connection.kind !== 'denied')) return []
  return plainText(header).includes(clean(connection.reason)) ? [] : messageLines(connection.reason, 'warning', width)
}

function messageLines(text: string, tone: Tone, width: number): Line[] {
  const lines = wrap(clean(text), width - 2)
  // The frame cuts the last line, which has all the rest.
  const shown = [...lines.slice(0, MESSAGE_LINES_MAX - 1), lines.slice(MESSAGE_LINES_MAX - 1).join(' ')]
  return shown.filter((line) => line !== '').map((line) => lineOf(' ', span(line, tone)))
}

/** The nodes know each other's cluster addresses, but not those at which clients reach them. */
function failoverLines({ connection, sample }: TopState): Line[] {
  if (connection.kind !== 'lost' || (sample?.nodes.length ?? 0) <= 1) return []
  return [lineOf(span(' ▲ give one --host for each node, so that top can switch to another node', 'warning'))]
}

interface Body {
  readonly lines: readonly Line[]
  readonly table: TableWindow | null
  readonly tableFrom: number
}

function bodyOf(state: TopState, width: number, height: number): Body {
  if (state.input?.kind === 'help') return textBody(helpLines(state, width).slice(state.input.offset), height)
  if (state.sample === null) return textBody(waitingLines(state, width), height)
  const missing = missingText(state)
  if (missing !== null) return textBody([[], ...wrap(missing, width - 2).map((text) => lineOf(` ${text}`))], height)
  const body = viewBody(state, width, height)
  const isDimmed = isBlind(state)
  return isDimmed && state.replay === null ? { ...body, lines: body.lines.map((line) => toned(line, 'dim')) } : body
}

function textBody(lines: readonly Line[], height: number): Body {
  return { lines: lines.slice(0, height), table: null, tableFrom: 0 }
}

function waitingLines({ connection }: TopState, width: number): Line[] {
  const text = connection.kind === 'lost' || connection.kind === 'denied' ? connection.reason : 'measuring…'
  return [[], ...wrap(text, Math.max(1, width - 2)).map((line) => lineOf(` ${line}`))]
}

function viewBody(state: TopState, width: number, height: number): Body {
  const view = VIEWS[state.view]
  const isPage = shownTable(state).table.isText
  const shown = isPage ? wrapPage(shownTable(state), width) : shownTable(state)
  const above = view.above(state, width)
  const below = view.below(state, width)
  const tableWanted = Math.max(1, shown.rows.length) + (isPage ? 0 : 1)
  const room = height - Math.min(tableWanted, TABLE_LINES_MIN)
  const heights = shrinkPanels([...above, ...below], room)
  const freeLineCount = height - tableWanted - heights.reduce((sum, each) => sum + each, 0)
  const linesOf = (panels: readonly Panel[], from: number) =>
    panels.flatMap(({ lines, grow, shrink }, i) => {
      if (grow && freeLineCount > 0) return grow(freeLineCount)
      const lineCount = heights[from + i]
      return shrink && lineCount < lines.length ? shrink(lineCount) : lines.slice(0, lineCount)
    })
  const top = linesOf(above, 0)
  const bottom = linesOf(below, above.length)
  const table = tableLines(shown, width, Math.max(0, height - top.length - bottom.length))
  return { lines: [...top, ...table.lines, ...bottom], table, tableFrom: top.length }
}

/** Wraps pages of text at the width of the terminal. Tables are cut instead. */
function wrapPage(shown: ShownTable, width: number): ShownTable {
  const rows = shown.rows.flatMap((row) => {
    const lines = wrapIndented(row.cells['text'].text, width - 2)
    return lines.map((text, i) => ({ id: `${row.id}.${i}`, cells: { text: { ...row.cells['text'], text } } }))
  })
  return { ...shown, rows }
}

function wrapIndented(text: string, width: number): string[] {
  const indent = /^ */.exec(text)?.[0] ?? ''
  const inner = Math.max(10, width - indent.length)
  return wrap(text.slice(indent.length), inner).map((line) => indent + line)
}

/** Returns the number of lines that each panel keeps, so that all together have at most `room`. */
function shrinkPanels(panels: readonly Panel[], room: number): number[] {
  const heights = panels.map(({ lines }) => lines.length)
  const order = panels.map((_, i) => i).sort((a, b) => panels[b].shrinkRank - panels[a].shrinkRank)
  for (const isLastResort of [false, true]) {
    for (const i of order) {
      const excess = heights.reduce((sum, each) => sum + each, 0) - room
      if (excess <= 0) return heights
      const floor = isLastResort ? 0 : Math.min(panels[i].lineCountMin, heights[i])
      heights[i] = Math.max(floor, heights[i] - excess)
    }
  }
  return heights
}

function confirmLines({ input, settings }: TopState, width: number): Line[] {
  if (input?.kind !== 'confirm') return []
  const { title, lines } = input.confirmation
  const text = lines.flatMap((line) => wrap(line, Math.max(1, width - 4))).slice(0, 5)
  const edge = settings.isCompact ? [] : [lineOf(span('─'.repeat(width), 'warning'))]
  return [...edge, lineOf(' ', span(`▲ ${title}`, 'warning')), ...text.map((line) => lineOf(`   ${line}`))]
}

function tooSmall(width: number, height: number): ScreenFrame {
  const lines = wrap('terminal too small: it needs 40 × 10. q quits', Math.max(1, width)).slice(0, Math.max(0, height))
  const shown = lines.map((text) => lineOf(text))
  const filler = new Array<Line>(Math.max(0, height - shown.length)).fill([])
  return {
    lines: [...shown, ...filler],
    tabs: [],
    tabLineIndex: -1,
    columns: [],
    tableLineIndex: -1,
    firstRow: 0,
    rowCount: 0,
  }
}

/** The last lines: the text that the user types, else a message, else the keys. */
function footLines(state: TopState, width: number): Line[] {
  const { input, notice, nowMs } = state
  const hasNotice = input === null && notice !== null && nowMs < notice.untilMs
  return hasNotice ? messageLines(notice.text, 'accent', width) : [inputLine(state, width)]
}

function inputLine(state: TopState, width: number): Line {
  const { input } = state
  switch (input?.kind) {
    case 'filter':
      return cutLine(lineOf(' /', ...typed(input.text), span('   text  !text  db:telegraf  rows>10k', 'dim')), width)
    case 'command':
      return commandLine(state, input.text, input.choice, width)
    case 'password':
      return cutLine(lineOf(' password, or user:password: ', ...typed('*'.repeat(input.text.length))), width)
    case 'confirm':
      return keyLine([
        ['y', 'yes'],
        ['Esc', 'no'],
      ])
    case 'help':
      return keyLine([['Esc', 'back']])
    default:
      return cutLine(fittedKeyLine(keysOf(state), width), width)
  }
}

function typed(text: string): StyledText[] {
  return [span(clean(text), 'bold'), { text: ' ', tone: 'plain', isInverse: true }]
}

function commandLine(state: TopState, text: string, choice: number, width: number): Line {
  const found = completions(text, state)
  const chosen = found[choice % Math.max(1, found.length)]
  const others = found
    .slice(0, 12)
    .map((line) => [{ text: clean(line), tone: 'dim' as const, isInverse: line === chosen && choice >= 0 }, span('  ')])
  const none = found.length === 0 ? [span('no such command', 'warning')] : []
  return cutLine(lineOf(' :', ...typed(text), '   ', ...others.flat(), ...none), width)
}

const CHART_KEYS = [
  ['w', 'range'],
  ['Esc', 'back'],
  ['space', 'pause'],
  ['?', 'help'],
  ['q', 'quit'],
] as const

function keysOf(state: TopState): readonly (readonly [string, string])[] {
  if (crumbOf(state, 'field') !== undefined) return CHART_KEYS
  const { crumbs, replay } = state
  const actions = allowedActions(state)
    .filter(({ isOffered }) => isOffered?.(state) ?? true)
    .map(({ key, title }) => [key, title] as const)
  return [
    ['↑↓', 'select'],
    ...(crumbs.length === 0 || crumbs.at(-1)?.kind === 'ages' ? [['⏎', 'open'] as const] : []),
    ...(crumbs.length > 0 ? [['Esc', 'back'] as const] : []),
    ...(replay === null ? [] : [['←→', 'time'] as const]),
    ...actions,
    ['s', 'sort'],
    ['/', 'filter'],
    [':', 'command'],
    ['space', 'pause'],
    ['?', 'help'],
    ['q', 'quit'],
  ]
}

/** A narrow terminal loses general keys before those of the page, the help and the way out. */
function fittedKeyLine(keys: readonly (readonly [string, string])[], width: number): Line {
  let kept = keys
  for (const dropped of ['space', ':', '↑↓', '/', 's']) {
    if (lineWidth(keyLine(kept)) > width) kept = kept.filter(([key]) => key !== dropped)
  }
  return keyLine(kept)
}

function keyLine(keys: readonly (readonly [string, string])[]): Line {
  return lineOf(' ', ...keys.flatMap(([key, text]) => [span(key, 'accent'), span(` ${text}  `, 'dim')]))
}

/** The keys that work in this view. */
function helpLines(state: TopState, width: number): Line[] {
  const own = allowedActions(state).map(({ key, title }) => [key, title] as const)
  const more: (readonly [string, string])[] = [
    ...(state.view === 'queries' ? [['t', 'switch between running queries and statements'] as const] : []),
    ...(state.replay === null ? [] : [['← →', 'show the previous or the next sample'] as const]),
    ...own,
  ]
  const lines: Line[] = [lineOf(span(' KEYS', 'bold')), []]
  const general = GENERAL.map((each) => (each[0] === 'w' && state.view === 'data' ? DATA_RANGE : each))
  for (const [keys, text] of [...general, ...more]) {
    lines.push(lineOf('  ', span(fitText(keys, Math.min(24, Math.floor(width / 3))), 'accent'), ' ', span(text)))
  }
  if (state.settings.isReadOnly)
    lines.push([], lineOf(span('  --readonly is set, so the keys that change the server are disabled', 'dim')))
  return lines
}
