/** Copies databases of InfluxDB to a server or a data directory. Run again, it continues where it stopped. */

import { Flags } from '@oclif/core'
import { runBackfillCommand } from '../../cli/backfill/run-backfill-command.ts'
import { BaseCommand } from '../../cli/base-command.ts'
import { copyConsistencyFlag, hostFlag } from '../../cli/flags/connection-flags.ts'
import { parseDurationFlag } from '../../cli/flags/parse-flags.ts'
import {
  allFilesFlag,
  fileSourceFlags,
  keepFlags,
  paceFlags,
  scopeFlags,
  sourceFlags,
} from '../../cli/flags/source-flags.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { progressFlags } from '../../cli/progress/progress-reporter.ts'
import { TYPE_CHOICES } from '../../operations/backfill/settle-types.ts'

export default class BackfillRun extends BaseCommand {
  static override summary = 'Copy databases from InfluxDB 1.x, 2.x or 3'
  static override description =
    `Copies all databases of the source, or those in --database, with their retention policies and continuous queries. The source is a
running InfluxDB, or the data directory or the backups of 1.x or 2.x. From a running 1.x or 3, it reads one slice at a time,
which is one measurement in one time range. From a running 2.x, it downloads one shard at a time, which needs an operator token. It reads files
shard by shard, without influxd, and never changes them.

The progress is saved in --state, so you can interrupt the command at any time. Run it again to resume, or to copy what the source has
gained since. A run never undoes a change on the target. If it cannot tell which side has changed a value, it skips that time range,
reports it, and exits with code 7. Decide with --redo or --keep-target.

EXIT CODES
  0 done   2 wrong flag, or not confirmed   3 done, some points or definitions were rejected, damaged or left out   4 source or target unreachable   5 not allowed
  6 no such database   7 both sides have changed a range, source and target seem to be swapped, the state belongs to another backfill,
  or InfluxDB 3 has restarted   9 the state or the data directory is in use   11 disk full   130 stopped by Ctrl-C`
  static override seeAlso = ['backfill plan', 'backfill status', 'backfill verify']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --source /var/lib/influxdb --data-dir ./data --users',
    '<%= config.bin %> <%= command.id %> --source ./portable-backup --to http://new:8086 --keep-expired',
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --database telegraf --to http://new:8086',
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --to http://new:8086 --users --follow',
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --source-token-file operator.token --to http://new:8086 --users',
    '<%= config.bin %> <%= command.id %> --source http://core:8181 --source-token-file admin.token --all-files-loaded --to http://new:8086',
    '<%= config.bin %> <%= command.id %> --plan plan.json --state ./bf --data-dir /var/lib/hyperbyte --errors-file rejected.lp',
    '<%= config.bin %> <%= command.id %> --state ./bf --follow --overlap 10m',
  ]
  static override flags = {
    ...sourceFlags,
    ...fileSourceFlags,
    database: Flags.string({
      char: 'd',
      multiple: true,
      multipleNonGreedy: true,
      helpGroup: 'SOURCE',
      helpValue: 'NAME',
      summary: 'Only this database; may be repeated.',
    }),
    ...scopeFlags,
    ...keepFlags,
    ...allFilesFlag,
    plan: Flags.string({ helpValue: 'FILE', helpGroup: 'SOURCE', summary: 'A plan saved by `backfill plan`.' }),
    ...targetFlags,
    ...copyConsistencyFlag,
    host: hostFlag(['to']),
    'to-database': Flags.string({ helpValue: 'NAME', summary: 'Database to write [default: the same name].' }),
    'same-target': Flags.boolean({
      summary: 'Confirm that the target is the one from the last run, and only its address or path has changed.',
    }),
    yes: Flags.boolean({
      char: 'y',
      summary: 'Allow a copy from a server to itself, or from HyperbyteDB back to InfluxDB.',
    }),
    state: Flags.string({
      default: './hyperbyte-backfill',
      helpValue: 'DIR',
      summary: 'State directory for the progress.',
    }),
    'on-type-conflict': Flags.option({ options: TYPE_CHOICES })({
      default: 'fail' as const,
      summary:
        "How to handle a field with several types: skip its measurement and exit with code 3, keep each shard group's type, convert numbers to float, add a suffix to the other types, or skip them.",
    }),
    'errors-file': Flags.string({
      helpValue: 'FILE',
      summary: 'Append rejected points to this file, with the reasons.',
    }),
    ...paceFlags,
    gzip: Flags.boolean({ summary: 'Compress the requests to the target.' }),
    users: Flags.boolean({
      summary:
        'Create the users and tokens with their privileges. From files, 2.x or HyperbyteDB, users keep their passwords; otherwise they get new ones, in STATE/new-passwords.',
    }),
    recreate: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'DEFINITION',
      summary:
        "Copy a definition again although it was removed or restricted on the target, such as 'user eva'; may be repeated.",
    }),
    'leave-out': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'DEFINITION',
      summary: "From now on, leave a definition as the target has it, such as 'database old'; may be repeated.",
    }),
    views: Flags.boolean({
      allowNo: true,
      summary:
        'Create the rollups and materialized views of a HyperbyteDB source [default: yes, or as in the last run].',
    }),
    redo: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'MEASUREMENT[@START..END]',
      summary: "Write the source's values of this measurement or time range over the target's. @.. means everything.",
    }),
    'keep-target': Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'MEASUREMENT[@START..END]',
      summary: "Where both sides have changed this range, or the target has lost it, keep the target's state.",
    }),
    follow: Flags.boolean({
      exclusive: ['end'],
      summary: 'Afterwards keep copying new points until stopped, also those that arrived since the last run.',
    }),
    interval: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 30_000,
      defaultHelp: async () => '30s',
      helpValue: 'DURATION',
      summary: 'With --follow: interval between checks for new points.',
    }),
    overlap: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 600_000,
      defaultHelp: async () => '10m',
      helpValue: 'DURATION',
      summary: 'With --follow: how far back to read each time, to find points that arrive late.',
    }),
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(BackfillRun)
    return this.conclude(await runBackfillCommand(flags))
  }
}
