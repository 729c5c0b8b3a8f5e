/** Prints the report of `backfill replay`. Anyone can write into a log, so control characters are masked even for a file. Pure. */

import { maskControls } from '../../client/text/mask-controls.ts'
import { type ReplayOutcome, VERDICTS } from '../../operations/replay/replayer.ts'
import { cut, wrap } from '../../tui/text/line.ts'
import { type PrintedColumn, renderTable } from '../output/render-table.ts'
import { formatCounted } from '../progress/format-quantity.ts'
import type { ReplayDocument } from './replay-document.ts'

type Result = ReplayDocument['results'][number]

const VERDICT_WORDS = {
  empty: 'without values on both servers',
  equal: 'equal',
  order: 'equal except for an order that InfluxDB leaves undefined',
  rounding: 'equal except for the last digits of floats',
  unsettled: 'different only in recent or expiring points',
  source_refused: 'refused by the source',
  unchecked: 'not compared',
  target_refused: 'refused only by the target',
  different: 'different',
} satisfies Record<ReplayOutcome, string>

const CLIENT_COUNT_MAX = 30
/** The number of findings to show, by verdict. The worst come last, next to the summary. */
const SHOWN = [
  ['unsettled', 2],
  ['source_refused', 3],
  ['unchecked', 5],
  ['target_refused', 10],
  ['different', 10],
] as const

export function printReplay(document: ReplayDocument, width: number): string {
  const sections = [
    printLog(document),
    printClients(document, width),
    ...firstOf(document.unparsed, 5, ({ statement, error, source_accepted }) => [
      `Not parsed and not sent${source_accepted ? ', but InfluxDB has accepted it' : ''}:`,
      ...[statement, error].flatMap((text) => indent(text, width)),
    ]),
    ...SHOWN.flatMap(([verdict, count]) =>
      firstOf(
        document.results.filter((each) => each.verdict === verdict),
        count,
        (each) => printFinding(each, width),
      ),
    ),
    printTimes(document.results),
    printVerdicts(document),
  ]
  return maskControls(
    sections
      .filter((lines) => lines.length > 0)
      .map((lines) => lines.join('\n'))
      .join('\n\n'),
  )
}

function printLog({ lines, queries, shapes, skipped, unusable_lines: unusable }: ReplayDocument): string[] {
  return [
    `Read ${formatCounted(lines, 'line')}: ${countQueries(queries)} in ${formatCounted(shapes, 'shape')}.`,
    ...printCounts('Statements that are not sent:', [
      [skipped.writes, 'writing or deleting'],
      [skipped.server, 'about the server itself'],
      [skipped.overflow, 'beyond the limit of shapes; replay the log in parts'],
    ]),
    ...printCounts('Lines without a usable query:', [
      [unusable.bodiless, 'without the request body; "Executing query" lines are used instead'],
      [unusable.denied, 'denied by InfluxDB'],
      [unusable.rewritten, 'rewritten by InfluxDB; access lines are used instead'],
      [unusable.unparsed, 'not parsed'],
      [unusable.broken, 'cut off or too long'],
    ]),
  ]
}

function printClients({ clients }: ReplayDocument, width: number): string[] {
  if (clients.length === 0) return []
  const shown = clients.slice(0, CLIENT_COUNT_MAX)
  const columns = [left('CLIENT'), ...['REQUESTS', 'QUERIES', 'WRITES'].map(right), left('USER AGENT')]
  const rows = shown.map((each) =>
    [each.address, each.requests, each.queries, each.writes, each.user_agent].map(String),
  )
  const [header, ...lines] = tableLines(columns, rows).map((line) => cut(line, width))
  const notes = shown.map(({ unsupported, flux_queries }) => [
    ...(unsupported.length === 0 ? [] : [`  uses what HyperbyteDB lacks: ${unsupported.join(', ')}`]),
    ...(flux_queries === 0 ? [] : ['  uses Flux, which is not replayed: run hyperbyte flux check on its scripts']),
  ])
  return [header, ...lines.flatMap((line, i) => [line, ...notes[i]]), ...printRest(clients.length - shown.length)]
}

function printFinding(
  { verdict, database, queries, statement, reason, difference, repeat }: Result,
  width: number,
): string[] {
  const facts = [cut(statement, 4 * width), ...(reason === null ? [] : [reason])]
  if (difference !== null) {
    const { series, source, target } = difference
    facts.push(`series: ${series}`, `source: ${source ?? 'no row'}`, `target: ${target ?? 'no row'}`)
  }
  if (verdict === 'unsettled')
    facts.push('if no more points are arriving, compare the recent ones too with --settle 0s')
  if (verdict === 'different' && statement.startsWith('SHOW'))
    facts.push('--settle does not apply to SHOW; if this name is newer than the copy, run the backfill again')
  const title = VERDICT_WORDS[verdict].replace(/^./, (letter) => letter.toUpperCase())
  return [
    `${title} (${countQueries(queries)}${database === '' ? '' : ` on ${JSON.stringify(database)}`}):`,
    ...facts.flatMap((text) => indent(text, width)),
    // A command stays on one line, so that it can be copied.
    ...(repeat.length === 0 ? [] : ['  repeat it with:', ...repeat.map((command) => `    ${command}`)]),
  ]
}

function printTimes(results: readonly Result[]): string[] {
  if (results.every(({ source_ms }) => source_ms === null)) return []
  const rows = (['source', 'target'] as const).map((side) => {
    const times = results.flatMap((each) => each[`${side}_ms`] ?? []).sort((a, b) => a - b)
    const figures = [times[times.length >> 1], times[times.length - 1], times.reduce((sum, ms) => sum + ms)]
    return [side, ...figures.map((ms) => `${ms.toFixed(1)} ms`)]
  })
  return tableLines([left('TIME'), ...['MEDIAN', 'SLOWEST', 'ALL SHAPES'].map(right)], rows)
}

function printVerdicts({ verdicts, results }: ReplayDocument): string[] {
  const valueCount = results.reduce((sum, { values }) => sum + values, 0)
  return printCounts(
    `Replayed ${formatCounted(results.length, 'shape')}, and compared ${formatCounted(valueCount, 'value')}:`,
    VERDICTS.map((name) => [verdicts[name], VERDICT_WORDS[name]]),
  )
}

function printCounts(title: string, counts: readonly (readonly [number, string])[]): string[] {
  const lines = counts.filter(([count]) => count > 0).map(([count, words]) => `${String(count).padStart(7)}  ${words}`)
  return lines.length === 0 ? [] : [title, ...lines]
}

function firstOf<T>(items: readonly T[], count: number, print: (item: T) => string[]): string[][] {
  return [...items.slice(0, count).map(print), printRest(items.length - count)]
}

function printRest(count: number): string[] {
  return count > 0 ? [`… and ${count} more, which --json lists.`] : []
}

function tableLines(columns: readonly PrintedColumn[], rows: readonly string[][]): string[] {
  const cells = rows.map((row) => row.map((cell) => maskControls(cell).replace(/\s/g, ' ')))
  return renderTable(columns, cells, { isHeaderShown: true }).trimEnd().split('\n')
}

const left = (name: string): PrintedColumn => ({ name, align: 'left' })
const right = (name: string): PrintedColumn => ({ name, align: 'right' })
const indent = (text: string, width: number) => wrap(text, width - 2).map((line) => `  ${line}`)
const countQueries = (count: number) => `${count} ${count === 1 ? 'query' : 'queries'}`
