/** Shows how the server would run a statement, step by step. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { databaseFlags } from '../../cli/flags/connection-flags.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import type { DebugAnalysis, DebugRead, DebugPlan as Plan } from '../../client/documents/debug-documents.ts'
import { STORE_SECTIONS } from '../../client/sections/sections.ts'
import { counted } from '../../client/text/format-number.ts'

export default class DebugPlan extends BaseCommand {
  static override summary = 'Show how a statement would run: tree, reads, files, and with --analyze its times'
  static override description = `--analyze runs the SELECT and discards its rows.
With --flux, it shows the steps of a script, and which of them are pushed down into storage. It never runs to().

EXIT CODES
  0 done   1 the statement is wrong   2 no statement   4 server unreachable   5 not an admin   6 no such database
  9 the data directory is in use`
  static override seeAlso = ['debug slow', 'query']
  static override examples = [
    `<%= config.bin %> <%= command.id %> -d telegraf 'SELECT mean(usage_idle) FROM cpu WHERE time > now() - 1d GROUP BY host'`,
    `<%= config.bin %> <%= command.id %> -d telegraf --analyze 'SELECT max(v) FROM m' --json`,
    `<%= config.bin %> <%= command.id %> --flux 'from(bucket: "telegraf") |> range(start: -1h) |> last()'`,
  ]
  static override args = { statement: Args.string({ required: true, description: 'InfluxQL, or Flux with --flux.' }) }
  static override flags = {
    ...targetFlags,
    ...databaseFlags,
    analyze: Flags.boolean({ summary: 'Run the SELECT, and show the access path of each read and the time taken.' }),
    flux: Flags.boolean({ exclusive: ['tree'], summary: 'The statement is a Flux script.' }),
    tree: Flags.boolean({ summary: 'Print the syntax tree as well.' }),
  }

  async run() {
    const { flags, args } = await this.parse(DebugPlan)
    const { plans, analysis } = await withDebugSource(flags, (source) =>
      source.ask('plan', {
        q: args.statement,
        db: flags.database ?? '',
        rp: flags.rp ?? '',
        analyze: String(flags.analyze),
        ...(flags.flux && { language: 'flux' }),
      }),
    )
    if (plans.length === 0) throw new OperationError('there is no statement to plan', { exit: 'usage' })
    for (const plan of plans) this.log(renderPlan(plan, flags.tree))
    if (analysis !== null) this.log(renderAnalysis(analysis))
    return { schema: 'hyperbyte.debug.plan/2', plans, analysis }
  }
}

function renderPlan({ text, statement, reads, steps }: Plan, isTreeShown: boolean): string {
  if (steps !== undefined) return steps.join('\n')
  const tree = isTreeShown ? [`tree\n${indent(JSON.stringify(statement, null, 2))}`] : []
  const body = reads === null ? ['no SELECT: served from metadata'] : reads.map(renderRead)
  return [text, ...tree, ...(body.length === 0 ? ['nothing to read'] : body)].join('\n')
}

function renderRead(read: DebugRead): string {
  const { database, retention_policy, measurement, expression, auxiliary, files, series, memory_rows } = read
  const what = [...(expression === null ? [] : [expression]), ...auxiliary].join(', ')
  const rows = files.reduce((sum, file) => sum + file.rows, 0)
  const bytes = files.reduce((sum, file) => sum + file.bytes, 0)
  const store = STORE_SECTIONS.find(({ key }) => key === read.storage)
  const cold = files.filter((file) => file.cold)
  const coldBytes = cold.reduce((sum, file) => sum + file.bytes, 0)
  return [
    `read ${database}.${retention_policy}.${measurement}: ${what}`,
    `  time    ${read.start} to ${read.end}`,
    `  series  ${series}`,
    ...(store
      ? [`  rows    in ${store.title}`]
      : [
          `  memory  ${counted(memory_rows, 'row')}`,
          `  files   ${files.length} with ${counted(rows, 'row')}, ${formatBytes(bytes)}`,
        ]),
    ...files.map(
      (file) =>
        `          ${file.path}  ${counted(file.rows, 'row')}  ${formatBytes(file.bytes)}${file.cold ? '  cold' : ''}`,
    ),
    ...(cold.length === 0
      ? []
      : [`  cold    ${counted(cold.length, 'file')}, at most ${formatBytes(coldBytes)} to fetch`]),
  ].join('\n')
}

function renderAnalysis({ planning_ms, running_ms, rows, series, ways, error }: DebugAnalysis): string {
  return [
    `planned in ${planning_ms.toFixed(1)} ms, ran in ${running_ms.toFixed(1)} ms: ${counted(rows, 'row')} in ${series} series`,
    ...(error === null ? [] : [`✗ ${error}`]),
    ...ways.map(({ measurement, way, reason }) => `way  ${way} for ${measurement}: ${reason}`),
  ].join('\n')
}

function indent(text: string): string {
  return text.replace(/^/gm, '  ')
}
