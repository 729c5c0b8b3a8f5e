/** Writes a database of an InfluxDB 1.x or 3 to files, to load them elsewhere or later. */

import { Flags } from '@oclif/core'
import { withoutConfirmation } from '../../cli/backfill/confirm-all-files.ts'
import { toBackfillScope, toPace, toSourceAddress } from '../../cli/backfill/options-of-flags.ts'
import { runLocked } from '../../cli/backfill/run-locked.ts'
import { summariseRun } from '../../cli/backfill/summarise-run.ts'
import { BaseCommand } from '../../cli/base-command.ts'
import { allFilesFlag, paceFlags, scopeFlags, sourceFlags } from '../../cli/flags/source-flags.ts'
import { progressFlags } from '../../cli/progress/progress-reporter.ts'
import { resumeCommand } from '../../cli/resume-command.ts'
import { StateDirectory } from '../../operations/backfill/state-directory.ts'
import { writeDump } from '../../operations/backfill/write-dump.ts'

export default class BackfillDump extends BaseCommand {
  static override summary = 'Dump a database of InfluxDB 1.x or 3 to files'
  static override description =
    `Use this when source and target cannot reach each other. It writes gzipped line protocol, one file per measurement and shard group,
plus a plan and a journal. Run the same command again to resume. Load the files with \`backfill load --from-dir\` or \`influx -import\`.

EXIT CODES
  0 done   2 wrong flag, or not confirmed   3 done, but line protocol cannot represent some points   4 source unreachable   5 not allowed
  6 no such database   7 --out has a finished dump or a different one, or InfluxDB 3 has restarted
  9 another process writes to --out   11 disk full   130 stopped by Ctrl-C`
  static override seeAlso = ['backfill load', 'backfill run']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --database telegraf --out ./dump',
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --database telegraf --start -30d --measurement cpu --out ./dump',
  ]
  static override flags = {
    ...sourceFlags,
    database: Flags.string({ char: 'd', helpGroup: 'SOURCE', helpValue: 'NAME', summary: 'Database to dump.' }),
    ...scopeFlags,
    ...allFilesFlag,
    out: Flags.string({ required: true, helpValue: 'DIR', summary: 'Directory to write to.' }),
    ...paceFlags,
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(BackfillDump)
    const state = new StateDirectory(flags.out)
    const { database } = flags
    const options = {
      state,
      database,
      source: toSourceAddress(flags),
      scope: toBackfillScope(flags),
      pace: toPace(flags),
    }
    const summary = await runLocked(
      { state, flags, resume: () => resumeCommand(withoutConfirmation(process.argv.slice(2))) },
      async (context) =>
        summariseRun('hyperbyte.backfill.dump/1', { tally: await writeDump(options, context) }, context),
    )
    return this.conclude(summary)
  }
}
