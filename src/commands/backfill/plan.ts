/** Shows what a backfill from an InfluxDB 1.x would copy. Reads the schema and counts points of a sample. */

import { writeFileSync } from 'node:fs'
import { Flags } from '@oclif/core'
import { printPlan } from '../../cli/backfill/print-plan.js'
import { BaseCommand } from '../../cli/base-command.js'
import { fileFailure } from '../../cli/failure/file-failure.js'
import { requireFlag } from '../../cli/flags/require-flag.js'
import { scopeFlags, sourceFlags, windowOf, withSource } from '../../cli/flags/source-flags.js'
import { connectionFlagsOf, resumeCommand } from '../../cli/resume-command.js'
import { type BackfillPlan as Plan, planDocument, sliceCountOf } from '../../operations/backfill/backfill-plan.js'

export default class BackfillPlan extends BaseCommand {
  static override summary = 'Show what a backfill from InfluxDB 1.x would copy'
  static override description =
    `Lists the source's retention policies, shard groups, measurements, fields, continuous queries and users. Estimates the amount of data
by counting for a few seconds. Writes nothing except the --save file.

EXIT CODES
  0 done   2 wrong flag   4 source unreachable   5 not allowed   6 no such database`
  static override examples = [
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --database telegraf',
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --database telegraf --start -90d --save plan.json',
  ]
  static override flags = {
    ...sourceFlags,
    database: Flags.string({ char: 'd', helpGroup: 'SOURCE', helpValue: 'NAME', summary: 'Only this database.' }),
    ...scopeFlags,
    save: Flags.string({
      helpValue: 'FILE',
      dependsOn: ['database'],
      summary: 'Write the plan to this file, for `backfill run --plan`.',
    }),
    estimate: Flags.boolean({
      default: true,
      allowNo: true,
      summary: 'Estimate the number of points by counting a sample.',
    }),
  }

  async run() {
    const { flags } = await this.parse(BackfillPlan)
    const url = requireFlag(flags.source, '--source URL')
    const { planBackfill } = await import('../../operations/backfill/plan-backfill.js')
    const { listDatabases } = await import('../../operations/backfill/discover-source.js')
    const plans = await withSource(url, flags, async (source) => {
      const databases = flags.database === undefined ? await listDatabases(source) : [flags.database]
      const plans: Plan[] = []
      for (const database of databases) {
        plans.push(
          await planBackfill(source, {
            database,
            retentionPolicies: flags.rp ?? [],
            measurements: flags.measurement ?? [],
            window: windowOf(flags),
            isEstimated: flags.estimate,
            areNamesChecked: flags.database !== undefined,
          }),
        )
      }
      return plans
    })
    for (const plan of plans) this.log(printPlan(plan))
    const documents = plans.map((plan) => ({ ...planDocument(plan), slices: sliceCountOf(plan) }))
    if (flags.database === undefined) {
      this.log(`next    ${runCommand(process.argv.slice(2), undefined)}`)
      return { schema: 'hyperbyte.backfill.plans/1', plans: documents }
    }
    if (flags.save !== undefined) savePlan(flags.save, planDocument(plans[0]))
    this.log(`next    ${runCommand(process.argv.slice(2), flags.save)}`)
    return documents[0]
  }
}

/** The command that copies what was planned, with the typed flags of the source. */
function runCommand(args: readonly string[], planFile: string | undefined): string {
  const typed = args.slice(args.indexOf('plan') + 1).filter((word) => !/^--(no-estimate|estimate|json)$/.test(word))
  const what = planFile === undefined ? typed : ['--plan', planFile, ...connectionFlagsOf(typed)]
  return resumeCommand(['backfill', 'run', ...what, '--to', 'URL'])
}

function savePlan(path: string, document: object): void {
  try {
    writeFileSync(path, JSON.stringify(document, null, 2) + '\n')
  } catch (cause) {
    throw fileFailure('write', path, cause)
  }
}
