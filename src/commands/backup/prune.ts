/** Removes old sets, remains of failed backups and unused blobs from a repository. */

import { Flags } from '@oclif/core'
import { hasKeepFlag, keepFlags, repoFlags, toKeepLogMs, toRetentionRules } from '../../cli/backup/backup-flags.ts'
import { BaseCommand } from '../../cli/base-command.ts'
import { yesFlag } from '../../cli/confirm-destruction.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { formatBytes, formatCounted } from '../../cli/progress/format-quantity.ts'
import { ProgressReporter, progressFlags } from '../../cli/progress/progress-reporter.ts'
import { runInterruptible } from '../../cli/run-interruptible.ts'
import type { PruneOutcome } from '../../operations/backup/prune-repository.ts'

export default class BackupPrune extends BaseCommand {
  static override summary = 'Remove backups by retention rules or by ID'
  static override description =
    `Shows what would be removed, and removes it with --yes. A backup is kept if any rule matches it. Pinned backups and the newest one are always kept, and so is the full backup that a kept incremental backup of ClickHouse needs.

The rules apply separately to each server, and to each selection of its data. As in restic forget, a rule that matches fewer backups than its count also keeps the oldest backup. The archived WAL is shortened to --keep-log, and the backup from which it starts is kept. The safety backup that a restore takes before it replaces data is kept for seven days.

Unfinished backups and unused blobs are removed too; --partial removes only those. --set removes the named backup instead, such as one taken with a wrong clock.

EXIT CODES
  0 done, or shown   2 no rule given   6 no such repository or backup   7 the named backup is pinned, or another backup or the archived WAL needs it   8 the manifest of a backup to keep is damaged   9 another process uses the repository`
  static override seeAlso = ['backup pin', 'backup list']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --repo /backup/hb --keep-daily 14 --keep-weekly 8',
    '<%= config.bin %> <%= command.id %> --repo /backup/hb --keep-daily 14 --keep-weekly 8 --yes',
    '<%= config.bin %> <%= command.id %> --repo /backup/hb --partial --yes',
    '<%= config.bin %> <%= command.id %> --repo /backup/hb --set 20271120T034417Z --yes',
  ]
  static override flags = {
    ...repoFlags,
    ...keepFlags,
    partial: Flags.boolean({ default: false, summary: 'Remove only unfinished backups and unused blobs.' }),
    set: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'ID',
      summary: 'Remove this backup, regardless of its age; may be repeated.',
      exclusive: ['partial', ...Object.keys(keepFlags)],
    }),
    ...progressFlags,
    yes: { ...yesFlag.yes, default: false, summary: 'Remove the backups.' },
  }

  async run() {
    const { flags } = await this.parse(BackupPrune)
    const rules = toRetentionRules(flags)
    const [{ BytePace }, { pruneRepository }, { openRepoStore }] = await Promise.all([
      import('../../operations/backup/byte-pace.ts'),
      import('../../operations/backup/prune-repository.ts'),
      import('../../cli/backup/open-repo-store.ts'),
    ])
    const setIds = flags.set ?? []
    if (!flags.partial && setIds.length === 0 && !hasKeepFlag(flags)) {
      throw new OperationError('no rule says which backups to keep', {
        exit: 'usage',
        hint: 'add for example --keep-daily 14, or --partial to remove only what failed backups left',
      })
    }
    const store = await openRepoStore(flags)
    const progress = ProgressReporter.fromFlags(flags)
    let outcome: PruneOutcome
    try {
      outcome = await runInterruptible(
        () => 'run the same command again',
        (signal) =>
          pruneRepository({
            store,
            rules,
            keepLogMs: toKeepLogMs(flags),
            isPartialOnly: flags.partial,
            setIds,
            isDryRun: !flags.yes,
            nowMs: Date.now(),
            waitLockMs: flags['wait-lock'],
            pace: new BytePace({ bytesPerSecond: null, progress, signal }),
          }),
      )
      progress.finish({ sets: outcome.removed.length + outcome.partial.length, bytes: outcome.removedBytes })
    } finally {
      progress.finish()
    }
    if (!flags.quiet) this.log(describe(outcome, flags.yes))
    const { kept, removed, partial, removedBlobs, removedBytes } = outcome
    const setCount = removed.length + partial.length
    if (flags.quiet && !flags.yes && setCount + removedBlobs > 0) {
      progress.warn(
        `nothing was removed; add --yes to remove ${formatCounted(setCount, 'backup')} and ${formatBytes(removedBytes)}`,
      )
    }
    return {
      schema: 'hyperbyte.backup.prune/1',
      repo: flags.repo,
      done: flags.yes,
      kept,
      removed,
      partial,
      blobs: removedBlobs,
      bytes: String(removedBytes),
    }
  }
}

function describe({ kept, removed, partial, removedBlobs, removedBytes }: PruneOutcome, isDone: boolean): string {
  const lines = [
    ...kept.map(({ id, reasons }) => `keep    ${id}  ${reasons.join(', ')}`),
    ...removed.map((id) => `remove  ${id}`),
    ...partial.map((id) => `remove  ${id}  partial`),
    `${isDone ? 'removed' : 'would remove'} ${formatCounted(removed.length + partial.length, 'backup')} and ${formatCounted(removedBlobs, 'blob')}, ${formatBytes(removedBytes)}`,
  ]
  if (!isDone && removed.length + partial.length + removedBlobs > 0) lines.push('add --yes to do it')
  return lines.join('\n')
}
