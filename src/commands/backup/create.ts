/** Copies a consistent snapshot of a database to a repository. Suitable for cron. */

import { Flags } from '@oclif/core'
import { keepFlags, paceFlags, repoFlags, selectionFlags } from '../../cli/backup/backup-flags.ts'
import { BaseCommand } from '../../cli/base-command.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { parseDurationFlag } from '../../cli/flags/parse-flags.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { progressFlags } from '../../cli/progress/progress-reporter.ts'
import { isWhole } from '../../operations/backup/repository/manifest.ts'

const EXIT_TEXT = `EXIT CODES
  0 done   2 wrong flags   3 the backup is incomplete, because the server cannot read some files   4 server unreachable, or behind the other nodes   5 not allowed   6 no such database, policy, node or repository   7 --repo has other files, or its repository is gone
  8 stored bytes differ from what was written; no backup was made   9 another process uses the repository or the data directory
  11 repository full`

export default class BackupCreate extends BaseCommand {
  static override summary = 'Copy a consistent snapshot of the database to a repository'
  static override description =
    `A backup is a consistent snapshot, taken while writes continue. Other commands select one with --set ID. The repository stores each file once, so a backup copies only new files. Every backup can still be restored independently. On the server's machine, the command reads the files directly, at low priority. An interrupted backup cannot be restored; run the same command again to resume it.

--log archives the write-ahead log (WAL) instead: it stores the changes since its last run, so that \`restore --at\` can restore to any moment. Run it every minute, in addition to the nightly backup. The server keeps its WAL for two days after a backup, so you can also run it once after a mistake. If no backup matches the server's WAL, --log takes a new backup first.

Without a --keep flag, a backup removes nothing. The repository remembers a --keep-log other than 0 for later backups and prunes.

In a cluster, you can back up any node, because each has all data. The node first catches up with the others, and the command warns about unreachable ones. --log archives the WAL of each node that has a recent backup, so back up two nodes to cover an outage of one.

A full backup (the first one, and then one every --full-every) also reads the files that the repository already has. An incremental one does so only for files that the last \`verify\` reported as damaged.

With storage.engine = clickhouse, ClickHouse writes the files, so it needs its own access to the repository. An incremental backup then needs the last full one.

${EXIT_TEXT}`
  static override seeAlso = ['restore', 'backup list', 'backup verify', 'backup prune']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --repo /backup/hb',
    'Nightly from cron, keep two weeks:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --keep-within 2d --keep-daily 14 --quiet',
    'Every minute from cron:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --log --quiet',
    'From a cluster, not from its leader:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --host n1 --host n2 --host n3 --from-node follower',
    'One database of a stopped server:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --data-dir /var/lib/hyperbyte --database telegraf',
  ]
  static override flags = {
    ...repoFlags,
    ...selectionFlags,
    log: Flags.boolean({ helpGroup: 'BEHAVIOUR', summary: 'Add the new records of the WAL to the archive.' }),
    wal: Flags.string({
      dependsOn: ['log'],
      exclusive: ['data-dir', 'from-node'],
      helpGroup: 'LOCATION',
      helpValue: 'DIR',
      summary: 'With --log: read the WAL from this directory, if the data directory of its server is lost.',
    }),
    'new-repo': Flags.boolean({
      helpGroup: 'BEHAVIOUR',
      summary: 'Create a new repository, even if the one that this server used at --repo is gone.',
    }),
    type: Flags.option({ options: ['auto', 'full', 'incr'] as const })({
      default: 'auto' as const,
      helpGroup: 'BEHAVIOUR',
      summary: 'auto: incremental, with a full backup every --full-every.',
    }),
    'full-every': Flags.custom<number>({ parse: parseDurationFlag })({
      default: 7 * 86_400_000,
      defaultHelp: async () => '7d',
      helpGroup: 'BEHAVIOUR',
      helpValue: 'DURATION',
      summary: 'Make a full backup when the last one is older than this.',
    }),
    verify: Flags.option({ options: ['none', 'new', 'all'] as const })({
      default: 'new' as const,
      helpGroup: 'BEHAVIOUR',
      summary: 'Which files to read back and compare before the backup is complete.',
    }),
    ...paceFlags,
    compress: Flags.option({ options: ['auto', 'none'] as const })({
      default: 'auto' as const,
      helpGroup: 'BEHAVIOUR',
      summary: 'auto: compress WAL and registry with gzip. Parquet files are compressed already.',
    }),
    'from-node': Flags.string({
      helpGroup: 'LOCATION',
      helpValue: 'NAME|ID|leader|follower',
      summary:
        'Cluster node to back up, among those that --host or a load balancer reaches [default: the first that responds].',
    }),
    label: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpGroup: 'BEHAVIOUR',
      helpValue: 'K=V',
      summary: 'A label to store with the backup; may be repeated.',
    }),
    'dry-run': Flags.boolean({
      default: false,
      helpGroup: 'BEHAVIOUR',
      summary: 'Show what would be copied, but write nothing.',
    }),
    ...keepFlags,
    ...targetFlags,
    'metrics-file': Flags.string({
      helpGroup: 'OUTPUT',
      helpValue: 'FILE',
      summary: "Write the result to this file for Prometheus's textfile collector.",
    }),
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(BackupCreate)
    if (flags.log) {
      const { archivedDocument, describeArchived, runLogCommand } = await import('../../cli/backup/run-log-command.ts')
      const archived = await runLogCommand(flags, this.config.version)
      if (archived.some(({ newSet }) => newSet && !isWhole(newSet))) process.exitCode = exitCode('partial')
      if (!flags.quiet) this.log(archived.map(describeArchived).join('\n'))
      return archivedDocument(archived, flags.repo)
    }
    const [{ runCreateCommand }, { createdDocument, describeCreated }] = await Promise.all([
      import('../../cli/backup/run-create-command.ts'),
      import('../../cli/backup/print-created.ts'),
    ])
    const outcome = await runCreateCommand(flags, this.config.version)
    if (!isWhole(outcome.created.manifest)) process.exitCode = exitCode('partial')
    if (!flags.quiet) this.log(describeCreated(outcome, flags))
    return createdDocument(outcome, flags)
  }
}
