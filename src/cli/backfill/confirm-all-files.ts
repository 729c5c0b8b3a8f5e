/** Asks whether an InfluxDB 3 has loaded all its files. `--yes` does not answer this, because users pass it for other reasons. */

import { HIDDEN_FILES, LOAD_ALL_FILES } from '../../operations/backfill/influxdb3/one-process.ts'
import { askOnTerminal, isTerminal } from '../confirm-destruction.ts'
import { OperationError } from '../failure/operation-error.ts'

/** Returns when the user confirms it, else throws. */
export async function confirmAllFiles(source: string, isConfirmed: boolean): Promise<void> {
  if (isConfirmed) return
  if (!isTerminal()) {
    throw new OperationError(`${source} may not show all its points: ${HIDDEN_FILES}`, {
      exit: 'usage',
      hint: `${LOAD_ALL_FILES}; then add --all-files-loaded`,
    })
  }
  await askOnTerminal(`${HIDDEN_FILES}\nto load all files, ${LOAD_ALL_FILES}\nhas ${source} loaded all its files`)
}

/** The answer holds only until InfluxDB 3 restarts, so the command that resumes a stopped one must ask again. */
export function withoutConfirmation(args: readonly string[]): string[] {
  return args.filter((word) => word !== '--all-files-loaded')
}
