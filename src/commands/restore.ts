/** Restores a backup set. */

import { Flags } from '@oclif/core'
import { type Moment, paceFlags, parseMoment, repoFlags, selectionFlags } from '../cli/backup/backup-flags.ts'
import { BaseCommand } from '../cli/base-command.ts'
import { yesFlag } from '../cli/confirm-destruction.ts'
import { exitCode } from '../cli/failure/exit-codes.ts'
import { parseShareFlag } from '../cli/flags/parse-flags.ts'
import { targetFlags } from '../cli/open-target.ts'
import { progressFlags } from '../cli/progress/progress-reporter.ts'
import { describeRestoredTokens } from '../operations/restore/restore-users.ts'

export default class Restore extends BaseCommand {
  static override summary = 'Restore a backup'
  static override description =
    `Without --at or --set, the command restores the newest backup and the archived WAL after it. If that WAL has a destructive statement, it exits with code 2 and lists the choices.

--into DIR restores into a data directory that no server uses. The command copies the files next to the old data, checks them, and moves them into place. The old data stays in DIR/replaced-TIME for seven days. It replaces the whole directory: to restore one database and keep the others, use --data-dir or --host.

--host URL restores into a running server, --data-dir DIR into a stopped one that has other data. The command copies the backup to --temp-dir, writes its rows to the target, then creates continuous queries and subscriptions. With --if-exists replace it first backs up the old database to the repository, where that backup stays for seven days. Only --into restores users, so that a restore into an existing server never brings back a login that you have removed.

To undo a mistake, run \`hyperbyte backup --log\`, find the --at value for the mistaken statement with \`hyperbyte backup list --changes\`, and restore with --if-exists merge. If the archived WAL does not cover the time in --at, the command restores an earlier state and exits with code 3; with --if-exists replace, it changes nothing. Without an archive it only warns, but does not discard newer points.

A timeline is one history of a server's data. A new one begins when you restore a server, copy its directory, or roll back to a disk snapshot. --host and --data-dir use the timeline of the target, and --into follows the restores that the repository has recorded. If several timelines match, the command lists the --set that selects each. \`hyperbyte backup end-timeline\` marks those that you no longer use.

A backup of ClickHouse is restored as a whole, with --into DIR --clickhouse URL: ClickHouse restores the rows, and DIR gets the metadata.

--tier URL uploads old files to a bucket during the restore, for a disk that is too small. --from-tier URL needs no backup: it rebuilds a lost directory from its bucket, without the files that were only on the local disk.

To resume an interrupted restore, repeat its command with --resume. Without that flag, a restore starts from the beginning.

EXIT CODES
  0 done   2 wrong flags, or the moment, timeline or zone is unclear   3 the time in --at could not be restored, or some data was left out: damaged files or archive, rows older than the policy keeps, views, or users
  4 server unreachable   5 not allowed
  6 no such repository, backup, database or measurement   7 the target is not empty, another restore is unfinished, replacing it would lose points, or a newer version wrote the backup   8 the backup is damaged
  9 the data directory is in use, or another process is pruning the repository   11 not enough space`
  static override seeAlso = ['backup', 'backup list', 'backup verify']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --repo /backup/hb --into /var/lib/hyperbyte',
    'One database under another name:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --into ./copy --database a --to-database b',
    'Into a running server, merged with its data:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --host http://127.0.0.1:8086 --database a --if-exists merge',
    'Everything, even with a DROP after the last backup:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --at latest --into /var/lib/hyperbyte',
    'One measurement, as it was before a wrong DROP:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --at 2026-11-19T16:49:00Z --host http://127.0.0.1:8086 --database home --measurement temp --if-exists merge',
    'As it was yesterday at noon:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --into ./copy --at 2026-11-19T12:00:00Z --dry-run',
  ]
  static override flags = {
    ...repoFlags,
    repo: { ...repoFlags.repo, required: false },
    set: Flags.string({
      helpGroup: 'SELECTION',
      helpValue: 'latest|ID',
      summary: 'Restore this backup without the later WAL. With --at, use the timeline of this backup.',
    }),
    at: Flags.custom<Moment>({ parse: parseMoment })({
      helpGroup: 'SELECTION',
      helpValue: 'TIME|latest',
      summary:
        'Restore the state of this moment, from a backup and the WAL after it. latest: the end of the archived WAL. A time without a zone is in UTC.',
    }),
    ...selectionFlags,
    measurement: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpGroup: 'SELECTION',
      helpValue: 'NAME',
      summary: 'Only this measurement, with its buckets in rollups; may be repeated. Needs --host or --data-dir.',
    }),
    start: {
      ...selectionFlags.start,
      summary:
        'Only rows at or after this time. --into selects entire files and keeps the WAL, so it may restore more.',
    },
    end: {
      ...selectionFlags.end,
      summary: 'Only rows before this time. --into selects entire files and keeps the WAL, so it may restore more.',
    },
    'to-database': Flags.string({
      helpGroup: 'SELECTION',
      helpValue: 'NAME',
      summary: 'New name for the database, if you restore only one.',
    }),
    'to-rp': Flags.string({
      helpGroup: 'SELECTION',
      helpValue: 'NAME',
      summary: 'New name for the retention policy, if you restore only one.',
    }),
    into: Flags.string({
      exclusive: ['host', 'data-dir', 'unix-socket'],
      helpGroup: 'LOCATION',
      helpValue: 'DIR',
      summary: 'Data directory to restore into. It must be empty, unless --if-exists replaces all of it.',
    }),
    clickhouse: Flags.string({
      dependsOn: ['into'],
      helpGroup: 'LOCATION',
      helpValue: 'URL,…',
      summary: 'For a backup of ClickHouse: all servers that get its rows. Their database must be empty.',
    }),
    tier: Flags.string({
      dependsOn: ['into'],
      exclusive: ['clickhouse', 'to-database', 'to-rp'],
      helpGroup: 'LOCATION',
      helpValue: 's3://…',
      summary: 'Upload the files that are older than tier.after to this bucket, under a new owner.',
    }),
    'from-tier': Flags.string({
      dependsOn: ['into'],
      exclusive: [
        ...Object.keys(selectionFlags),
        'set',
        'at',
        'measurement',
        'to-database',
        'to-rp',
        'tier',
        'clickhouse',
        'if-exists',
      ],
      helpGroup: 'SELECTION',
      helpValue: 's3://…',
      summary:
        'Restore the catalog in this bucket instead of a backup, and take over its cold files. Needs --yes in a script.',
    }),
    owner: Flags.string({
      dependsOn: ['from-tier'],
      helpGroup: 'SELECTION',
      helpValue: 'ID',
      summary: 'The ID of the lost data directory, if several have used the bucket.',
    }),
    ...yesFlag,
    config: Flags.string({
      helpGroup: 'LOCATION',
      helpValue: 'FILE',
      env: 'HYPERBYTE_CONFIG',
      summary: "The server's configuration, for its section [clickhouse] or [tier].",
    }),
    'temp-dir': Flags.string({
      helpGroup: 'LOCATION',
      helpValue: 'DIR',
      summary:
        "Directory for the backup's files while their rows are written [default: the system's temporary directory].",
    }),
    'if-exists': Flags.option({ options: ['fail', 'merge', 'replace'] as const })({
      default: 'fail' as const,
      helpGroup: 'BEHAVIOUR',
      summary: 'What to do when the database exists; with merge, restored rows overwrite existing ones.',
    }),
    'discard-unarchived': Flags.boolean({
      dependsOn: ['into'],
      helpGroup: 'BEHAVIOUR',
      summary:
        'With --if-exists replace, do not first archive the last changes of the old directory. They then exist only in DIR/replaced-TIME.',
    }),
    verify: Flags.boolean({
      default: true,
      allowNo: true,
      helpGroup: 'BEHAVIOUR',
      summary:
        'Open the restored database before it replaces the old one. When rows are written, check that the target has them.',
    }),
    'read-data': Flags.custom<number>({ parse: parseShareFlag })({
      exclusive: ['into'],
      helpGroup: 'BEHAVIOUR',
      helpValue: 'SHARE',
      summary: 'Fraction of the written rows to read back and compare: 10% or 1/10.',
    }),
    'skip-damaged': Flags.boolean({
      default: false,
      helpGroup: 'BEHAVIOUR',
      summary: 'Skip files that are damaged in the repository. The result lists them, with their rows and times.',
    }),
    resume: Flags.boolean({
      default: false,
      helpGroup: 'BEHAVIOUR',
      summary:
        'Resume the interrupted restore that had the same flags. It uses the same backup, even if there is a newer one.',
    }),
    ...paceFlags,
    'dry-run': Flags.boolean({
      default: false,
      helpGroup: 'BEHAVIOUR',
      summary: 'Show what would be restored, but write nothing.',
    }),
    ...targetFlags,
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(Restore)
    const [{ runRestoreCommand }, { describeLosses, describeRestored, isPartial, restoredDocument }] =
      await Promise.all([import('../cli/backup/run-restore-command.ts'), import('../cli/backup/print-restored.ts')])
    const outcome = await runRestoreCommand(flags, this.config.version)
    if (isPartial(outcome)) process.exitCode = exitCode('partial')
    if (!flags.quiet) this.log(describeRestored(outcome, flags['dry-run']))
    else if (!flags['dry-run']) for (const loss of describeLosses(outcome)) this.problem(`warning: ${loss}`)
    if (outcome.tokens?.length) this.problem(`warning: ${describeRestoredTokens(outcome.tokens)}`)
    return restoredDocument(outcome, flags['dry-run'])
  }
}
