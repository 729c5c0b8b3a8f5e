import { BackupError } from '../backup/backup-error.js'

/** The refusal to resume a restore whose notes lack keys, because a release before 0.8.0 wrote them. */
export function earlierStageError(stage: string): BackupError {
  return new BackupError('conflict', `a release before 0.8.0 began the restore in ${stage}, so it has to start again`, {
    hint: `remove ${stage}, and run this command again`,
  })
}
