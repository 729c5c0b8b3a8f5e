/** Checks that the repository still holds what was written to it. */

import { Flags } from '@oclif/core'
import { paceFlags, repoFlags } from '../../cli/backup/backup-flags.ts'
import { BaseCommand } from '../../cli/base-command.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { parseShareFlag } from '../../cli/flags/parse-flags.ts'
import { formatBytes, formatCounted } from '../../cli/progress/format-quantity.ts'
import { ProgressReporter, progressFlags } from '../../cli/progress/progress-reporter.ts'
import { runInterruptible } from '../../cli/run-interruptible.ts'
import type { VerifyFault } from '../../operations/backup/verify-options.ts'
import type { BackupReport, VerifyOutcome } from '../../operations/backup/verify-repository.ts'

export default class BackupVerify extends BaseCommand {
  static override summary = 'Check that backups are complete and intact'
  static override description =
    `Checks four things: the manifest's checksum, the list of files, the hash of every file, and the content (the registry, the whole WAL, and every Parquet footer). With --read-data, each run hashes a different part of the files. Lists all damage.

EXIT CODES
  0 intact   4 repository unreachable   6 no such repository or backup   8 damaged   9 another process is pruning the repository`
  static override seeAlso = ['backup list', 'restore']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --repo /backup/hb --all',
    'Weekly from cron, a tenth of the newest backup:\n<%= config.bin %> <%= command.id %> --repo /backup/hb --set latest --read-data 1/10 --quiet',
  ]
  static override flags = {
    ...repoFlags,
    set: Flags.string({
      helpGroup: 'SELECTION',
      helpValue: 'latest|ID',
      summary: 'Check only this backup.',
      exclusive: ['all'],
    }),
    all: Flags.boolean({
      default: false,
      helpGroup: 'SELECTION',
      summary: 'Check every backup, the archived WAL, and the blobs that no backup uses; this is the default.',
    }),
    'read-data': Flags.custom<number>({ parse: parseShareFlag })({
      default: 1,
      defaultHelp: async () => '100%',
      helpGroup: 'BEHAVIOUR',
      helpValue: 'SHARE',
      summary: 'Fraction of the data to read and check: 10% or 1/10.',
    }),
    ...paceFlags,
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(BackupVerify)
    const [{ BytePace }, { verifyRepository }, { openRepoStore }] = await Promise.all([
      import('../../operations/backup/byte-pace.ts'),
      import('../../operations/backup/verify-repository.ts'),
      import('../../cli/backup/open-repo-store.ts'),
    ])
    const store = await openRepoStore(flags)
    using progress = ProgressReporter.fromFlags(flags)
    const outcome = await runInterruptible(
      () => null,
      (signal) =>
        verifyRepository({
          store,
          setId: flags.set ?? null,
          readShare: flags['read-data'],
          jobCount: flags.jobs,
          waitLockMs: flags['wait-lock'],
          nowMs: Date.now(),
          pace: new BytePace({ bytesPerSecond: flags.rate ?? null, progress, signal }),
        }),
    )
    const faults = faultsOf(outcome)
    progress.finish({ faults: faults.length })
    if (outcome.archive?.faults.length)
      progress.warn(
        'take a new backup now, so that restores of later moments do not need the damaged part of the archive',
      )
    if (faults.length > 0) process.exitCode = exitCode('mismatch')
    else if (outcome.sets.length === 0)
      throw new OperationError(`${flags.repo} has no backups, so nothing was checked`, { exit: 'missing' })
    if (!flags.quiet || faults.length > 0) this.log(describe(outcome))
    return {
      schema: 'hyperbyte.backup.verify/1',
      repo: flags.repo,
      good: faults.length === 0,
      read_share: flags['read-data'],
      sets: outcome.sets.map(({ id, files, checkedBytes, faults: ofSet }) => ({
        id,
        good: ofSet.length === 0,
        files,
        checked_bytes: String(checkedBytes),
        faults: ofSet,
      })),
      archive: outcome.archive && {
        objects: outcome.archive.objects,
        checked_bytes: String(outcome.archive.checkedBytes),
        faults: outcome.archive.faults,
      },
      faults: outcome.faults,
    }
  }
}

function faultsOf({ sets, archive, faults }: VerifyOutcome): VerifyFault[] {
  return [...sets.flatMap((set) => set.faults), ...(archive?.faults ?? []), ...faults]
}

function describe({ sets, archive, faults }: VerifyOutcome): string {
  const parts = archive === null ? sets : [...sets, { id: 'archived WAL', files: archive.objects, ...archive }]
  return [...parts.flatMap(describeSet), ...faults.map(describeFault)].join('\n') || 'there are no backups'
}

function describeSet({ id, files, checkedBytes, faults, writer }: BackupReport): string[] {
  const read = writer ? `only sizes checked: ${writer} wrote them` : `${formatBytes(checkedBytes)} read`
  const word = faults.length === 0 ? 'good' : `BAD, ${faults.length} errors`
  return [`${id}  ${word}  (${formatCounted(files, 'file')}, ${read})`, ...faults.map(describeFault)]
}

function describeFault({ stage, name, reason }: VerifyFault): string {
  return `  ${stage}: ${name}: ${reason}`
}
