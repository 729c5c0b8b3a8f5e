/** Lists the statements that keep the server busy. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { serverFlags } from '../../cli/flags/connection-flags.ts'
import { withClient } from '../../cli/open-client.ts'
import { type ListOptions, listShapeFlags, listShapeOf } from '../../cli/output/list-table.ts'
import type { HttpClient } from '../../client/http-client.ts'
import { runStatement } from '../../client/run-statement.ts'
import { parseGoDuration } from '../../client/text/parse-duration.ts'

const SORTS = {
  p99: (a, b) => b.p99_s - a.p99_s,
  total: (a, b) => b.total_s - a.total_s,
  max: (a, b) => b.max_s - a.max_s,
  calls: (a, b) => b.calls - a.calls,
  errors: (a, b) => b.errors - a.errors,
} satisfies Record<string, (a: StatementFingerprint, b: StatementFingerprint) => number>

/** Statements that differ only in their numbers and texts, counted together. */
interface StatementFingerprint {
  readonly text: string
  readonly database: string
  readonly panel: string
  readonly calls: number
  readonly errors: number
  readonly rows: number
  readonly total_s: number
  readonly p99_s: number
  readonly max_s: number
}

/** The same in the answer of the server. */
interface StatementCosts {
  readonly fingerprint: string
  readonly database: string
  readonly panel?: string
  readonly call_count: number
  readonly error_count: number
  readonly row_count: number
  readonly total_seconds: number
  readonly p99_seconds: number
  readonly max_seconds: number
}

interface StatementsAnswer {
  readonly statements: readonly StatementCosts[]
  readonly running?: readonly { readonly id: number; readonly panel: string }[]
}

export default class DebugSlow extends BaseCommand {
  static override summary = 'List running statements and the most expensive ones, and kill one with --kill'
  static override description =
    `The server groups statements that differ only in their literals. It counts since its start or the last --reset.
PANEL names the Grafana panel or alert rule that sent the statement. If several sent it, PANEL names the one with the slowest run.

EXIT CODES
  0 done   1 --kill: no such statement   4 server unreachable   5 not an admin`
  static override seeAlso = ['debug plan', 'top']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --sort total',
    '<%= config.bin %> <%= command.id %> --kill 36',
    '<%= config.bin %> <%= command.id %> --sort total --json --reset',
  ]
  static override flags = {
    ...serverFlags,
    kill: Flags.integer({ min: 1, helpValue: 'ID', summary: 'Kill this statement.' }),
    sort: Flags.option({ options: Object.keys(SORTS) as (keyof typeof SORTS)[] })({
      default: 'p99' as const,
      summary: 'Sort order of the statements.',
    }),
    reset: Flags.boolean({ default: false, summary: 'Print the counts, then set them to zero.' }),
    top: Flags.integer({ default: 20, min: 1, helpValue: 'N', summary: 'Print at most this many statements.' }),
    ...listShapeFlags,
  }

  async run() {
    const { flags } = await this.parse(DebugSlow)
    return await withClient(flags, async (client) => {
      client.stayWithNode()
      if (flags.kill !== undefined) {
        await runStatement(client, `KILL QUERY ${flags.kill}`)
        this.log(`statement ${flags.kill} is ending`)
      }
      const answer = (await client.getJson('/api/v1/statements')) as StatementsAnswer
      const running = await readRunning(client, answer)
      const shapes = shapesOf(answer).sort(SORTS[flags.sort])
      const shape = listShapeOf(flags)
      this.log(renderRunning(running, shape))
      if (shapes.length > 0) this.log(`\n${renderShapes(shapes.slice(0, flags.top), shape)}`)
      if (flags.reset) {
        await client.postJson('/api/v1/statements/forget')
        this.note('the counts start at zero again')
      }
      const killed = flags.kill ?? null
      return { schema: 'hyperbyte.debug.slow/1', killed, running, statements: shapes, reset: flags.reset }
    })
  }
}

async function readRunning(client: HttpClient, { running = [] }: StatementsAnswer) {
  const panels = new Map(running.map(({ id, panel }) => [id, panel]))
  const rows = (await runStatement(client, 'SHOW QUERIES')).flatMap(({ values = [] }) => values)
  return rows
    .map(([id, text, database, duration]) => ({
      id: Number(id),
      text: String(text),
      database: String(database ?? ''),
      panel: panels.get(Number(id)) ?? '',
      duration_s: Number(parseGoDuration(String(duration))) / 1e9,
    }))
    .sort((a, b) => b.duration_s - a.duration_s)
}

function shapesOf({ statements }: StatementsAnswer): StatementFingerprint[] {
  return statements.map((each) => ({
    text: each.fingerprint,
    database: each.database,
    panel: each.panel ?? '',
    calls: each.call_count,
    errors: each.error_count,
    rows: each.row_count,
    total_s: each.total_seconds,
    p99_s: each.p99_seconds,
    max_s: each.max_seconds,
  }))
}

function renderRunning(running: Awaited<ReturnType<typeof readRunning>>, { wide }: ListOptions): string {
  const ifPanels = onlyWithPanels(running)
  const rows = running.map(({ id, text, database, panel, duration_s: seconds }) => [
    String(id),
    seconds.toFixed(3),
    database,
    ...ifPanels(panel),
    text,
  ])
  return textColumns(['#ID', '#SECONDS', 'DATABASE', ...ifPanels('~PANEL'), '~RUNS NOW'], rows, {
    'no-header': false,
    wide,
  })
}

function renderShapes(shapes: readonly StatementFingerprint[], options: ListOptions): string {
  const ifPanels = onlyWithPanels(shapes)
  const rows = shapes.map((shape) => [
    String(shape.calls),
    String(shape.errors),
    shape.p99_s.toFixed(3),
    shape.max_s.toFixed(3),
    shape.total_s.toFixed(1),
    shape.database,
    ...ifPanels(shape.panel),
    shape.text,
  ])
  const heading = ['#CALLS', '#ERRORS', '#P99 S', '#MAX S', '#TOTAL S', 'DATABASE', ...ifPanels('~PANEL'), '~STATEMENT']
  return textColumns(heading, rows, options)
}

/** Returns a function that leaves out the cells of the column PANEL when no row has one. */
function onlyWithPanels(rows: readonly { readonly panel: string }[]): (cell: string) => string[] {
  return rows.some(({ panel }) => panel !== '') ? (cell) => [cell] : () => []
}
