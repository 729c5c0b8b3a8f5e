/**
 * The meaning of each exit code. Scripts decide by these numbers, so a number never changes its meaning. Scripts must
 * treat a number that is not here as a failure. Shells define 127 (unknown command), 130 (Ctrl-C) and 143 (SIGTERM).
 */

export const EXIT_CODES = {
  ok: { code: 0, text: 'done, nothing skipped' },
  failed: { code: 1, text: 'any other failure' },
  usage: { code: 2, text: 'wrong flag, argument or configuration file' },
  partial: { code: 3, text: 'finished, but something was skipped, rejected or unreadable' },
  unreachable: { code: 4, text: 'cannot connect, or timed out' },
  denied: { code: 5, text: 'credentials missing, wrong, or without the privilege' },
  missing: { code: 6, text: 'database, backup, node or file does not exist' },
  conflict: { code: 7, text: 'target exists or is not empty; type conflict; source and target have both changed' },
  mismatch: { code: 8, text: 'a check failed' },
  locked: { code: 9, text: 'another process is using the data directory, repository or job' },
  'no-leader': { code: 10, text: 'no quorum or no leader; try again later' },
  'no-space': { code: 11, text: 'disk full on either side' },
} as const satisfies Record<string, { code: number; text: string }>

export type ExitName = keyof typeof EXIT_CODES

export function exitCode(name: ExitName): number {
  return EXIT_CODES[name].code
}
