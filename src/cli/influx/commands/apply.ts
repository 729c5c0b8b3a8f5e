/** `influx apply`: creates the buckets, tasks and Telegraf configurations of templates, through the routes for each of them. */

import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { partition } from 'es-toolkit/array'
import { loadAll, type YAMLException } from 'js-yaml'
import { log } from '../../log/command-log.ts'
import { readWholeFile } from '../../read-input.ts'
import { type CommandTable, command } from '../command.ts'
import { download } from '../download.ts'
import { failure } from '../failure.ts'
import { list, ORG, type ParsedFlags, refused, SERVER, text, toggle } from '../flags.ts'
import { planTemplate, type Resource } from '../plan-template.ts'
import { OUTPUT, printChanges, printSummary, type TemplateStep } from '../print-template.ts'
import { askText } from '../prompts.ts'
import type { InfluxApi } from '../server.ts'
import { quote } from '../values.ts'
import { listBuckets } from './bucket.ts'

const FLAGS = {
  ...SERVER,
  ...OUTPUT,
  ...ORG,
  file: list('f'),
  'template-url': list('u'),
  recurse: toggle('R'),
  // The parser of YAML also reads JSON.
  encoding: text('e'),
  'env-ref': list(),
  filter: list(),
  force: text(),
  quiet: toggle('q'),
  'stack-id': refused('it has no stacks'),
  secret: refused('it has no secrets'),
}

export const commands: CommandTable = {
  apply: command({
    summary: 'Create the buckets, tasks and Telegraf configurations of a template',
    flags: FLAGS,
    async run({ flags, server }) {
      if (!['', 'yes', 'true', 'conflict'].includes(flags.force)) throw failure('--force must be yes')
      const objects = await readTemplates(flags)
      if (objects.length === 0) log.problem('WARN: the template is empty; name one with --file or --template-url')
      const steps = await planSteps(server, planTemplate(objects, flags))
      if (!flags.quiet) await printChanges(flags, steps)
      if (flags.force === '') await confirm()
      await applySteps(server, steps)
      if (!flags.quiet) await printSummary(flags, steps)
    },
  }),
}

/** Like the original, it also reads stdin, unless that is a terminal. */
async function readTemplates(flags: ParsedFlags<typeof FLAGS>): Promise<unknown[]> {
  const places = [...flags.file.flatMap((path) => filesIn(path, flags.recurse)), ...flags['template-url']]
  const objects: unknown[] = []
  for (const place of process.stdin.isTTY ? places : [...places, '-']) {
    if (flags.encoding === 'jsonnet' || place.endsWith('.jsonnet'))
      throw failure('Jsonnet is not supported', 'convert the template to JSON with the command jsonnet')
    const content = await (/^https?:\/\//.test(place) ? download(place, (got) => got.text()) : readWholeFile(place))
    try {
      objects.push(loadAll(content))
    } catch (error) {
      // The parser's message quotes the lines, which may have a token.
      const { reason, mark } = error as YAMLException
      throw failure(`a template is not valid YAML or JSON in line ${(mark?.line ?? 0) + 1}: ${reason}`)
    }
  }
  return objects.flat(2).filter((each) => each !== null)
}

function filesIn(path: string, recursive: boolean): string[] {
  if (!statSync(path, { throwIfNoEntry: false })?.isDirectory()) return [path]
  const paths = readdirSync(path, { recursive, encoding: 'utf8' }).map((name) => join(path, name))
  return paths.filter((each) => statSync(each).isFile()).sort()
}

async function planSteps(server: InfluxApi, resources: readonly Resource[]): Promise<TemplateStep[]> {
  const steps: TemplateStep[] = []
  for (const each of resources) {
    const { kind, name, request, settings } = each
    const [bucket] = kind === 'Bucket' ? await listBuckets(server, 'failed to check template impact', { name }) : []
    const old = bucket && { description: bucket.description ?? '', retentionRules: bucket.retentionRules }
    if (request && settings) steps.push({ ...each, request, settings, old, id: bucket?.id })
    else log.problem(`WARN: the ${kind} ${quote(name)} is skipped: HyperbyteDB has no such resource`)
  }
  return steps
}

async function confirm(): Promise<void> {
  if (!(process.stdin.isTTY && /^y/i.test(await askText('Apply these resources? (y/N)', 'n'))))
    throw failure('aborted application of template', 'add --force yes to apply it without a question')
}

/** Existing buckets change last, so that a refused task never shortens a retention. */
async function applySteps(server: InfluxApi, steps: readonly TemplateStep[]): Promise<void> {
  const created: string[] = []
  try {
    for (const step of partition(steps, ({ old }) => !old).flat()) {
      const { path, body } = step.request
      const what = `failed to ${step.old ? 'update' : 'create'} the ${step.kind} ${quote(step.name)}`
      const route = step.id ? `PATCH ${path}/${step.id}` : `POST ${path}`
      step.id = (await server.ask<{ id: string }>(what, route, { body })).id
      if (step.kind !== 'Bucket') created.push(`${path}/${step.id}`)
    }
  } catch (error) {
    // A second attempt would create these again. New buckets stay, because clients may have written to them.
    for (const path of created)
      await server.ask(`failed to remove ${path}`, `DELETE ${path}`).catch(({ message }) => log.problem(message))
    throw error
  }
}
