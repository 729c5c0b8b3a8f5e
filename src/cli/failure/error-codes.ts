/**
 * Every `code` of a failure under `--json`: its meaning, its exit code, and what to do. `describe-failure.ts` maps errors
 * to these codes; the compiler checks that both agree.
 */

import type { ClientErrorKind } from '../../client/client-error.ts'
import type { ErrorCode } from '../../engine/index.ts'
import type { BackupErrorKind } from '../../operations/backup/backup-error.ts'
import type { ExitName } from './exit-codes.ts'

type FailureCode =
  Exclude<ExitName, 'ok'> | ClientErrorKind | BackupErrorKind | ErrorCode | 'interrupted' | 'unknown-command'

export interface FailureText {
  readonly exit: ExitName | 127 | 130
  readonly meaning: string
  readonly next: string
}

const SAME_AGAIN = 'run the same command again later'

export const FAILURE_CODES = {
  usage: {
    exit: 'usage',
    meaning: 'a flag, an argument or the configuration is wrong',
    next: 'the last line shows the nearest example; --help shows all',
  },
  'unknown-command': { exit: 127, meaning: 'there is no such command', next: 'hyperbyte help' },
  unreachable: {
    exit: 'unreachable',
    meaning: 'no connection, no response in time, or the server is busy',
    next: 'hyperbyte ping --ready --wait 30s; several --host name other servers to try',
  },
  unavailable: {
    exit: 'unreachable',
    meaning: 'queues or memory are full, or the server is starting or stopping',
    next: SAME_AGAIN,
  },
  'no-leader': { exit: 'no-leader', meaning: 'no quorum or no leader', next: SAME_AGAIN },
  denied: {
    exit: 'denied',
    meaning: 'user, password or token are missing or wrong, or lack a privilege',
    next: '--username with HYPERBYTE_PASSWORD or --password-file; hyperbyte user grant',
  },
  forbidden: { exit: 'denied', meaning: 'the user may not do this', next: 'hyperbyte user grant' },
  missing: {
    exit: 'missing',
    meaning: 'a database, user, backup, directory or file does not exist',
    next: 'hyperbyte db list; hyperbyte backup list',
  },
  'database-not-found': { exit: 'missing', meaning: 'there is no such database', next: 'hyperbyte db create NAME' },
  'retention-policy-not-found': { exit: 'missing', meaning: 'there is no such policy', next: 'hyperbyte db list' },
  conflict: {
    exit: 'conflict',
    meaning: 'the target exists, is not empty or is of another kind',
    next: 'use another name; restore has --if-exists, config init has --force',
  },
  'too-new': { exit: 'conflict', meaning: 'a newer version wrote it', next: 'use that version, or a newer one' },
  unsupported: { exit: 'conflict', meaning: 'a newer version wrote it, or the CPU is too old', next: 'see the hint' },
  mismatch: { exit: 'mismatch', meaning: 'a check failed', next: 'see the output of the check' },
  damaged: {
    exit: 'mismatch',
    meaning: 'stored bytes have changed since they were written',
    next: 'hyperbyte backup verify; restore --skip-damaged, or another backup',
  },
  corrupt: {
    exit: 'mismatch',
    meaning: 'stored bytes have changed since they were written',
    next: 'hyperbyte debug damage, debug verify, debug wal',
  },
  locked: {
    exit: 'locked',
    meaning: 'another process is using the directory, the repository or the job',
    next: 'use --host instead of --data-dir; for repositories --wait-lock 10m',
  },
  'no-space': {
    exit: 'no-space',
    meaning: 'a disk is full or refuses writes, on this machine or on the server',
    next: 'free disk space, then run the same command again',
  },
  partial: {
    exit: 'partial',
    meaning: 'the server refused a part of a write',
    next: '--errors-file FILE keeps the refused lines',
  },
  interrupted: {
    exit: 130,
    meaning: 'Ctrl-C (SIGTERM: 143); finished work is kept',
    next: 'the last line shows how to continue',
  },
  rejected: {
    exit: 'failed',
    meaning: 'the server rejects the request, and a retry would not help',
    next: 'correct the statement or the lines',
  },
  invalid: { exit: 'failed', meaning: 'a statement or a line is wrong', next: 'correct the statement or the lines' },
  'body-too-large': {
    exit: 'failed',
    meaning: 'one request is too large',
    next: 'use a smaller --batch; see http.max-body-size',
  },
  'query-timeout': {
    exit: 'failed',
    meaning: 'a query ran too long',
    next: 'use a shorter time range; see coordinator.query-timeout',
  },
  'write-timeout': {
    exit: 'unreachable',
    meaning: 'too few nodes of the cluster have confirmed a write, or the disk is stalled',
    next: 'check the other nodes and the disk; writing the same points again does no harm',
  },
  'query-interrupted': { exit: 'failed', meaning: 'the query was killed', next: SAME_AGAIN },
  'limit-exceeded': {
    exit: 'failed',
    meaning: 'a limit of the configuration is exceeded',
    next: 'hyperbyte config show',
  },
  unexpected: {
    exit: 'failed',
    meaning: 'the program at this address is not a time-series server',
    next: 'check --host',
  },
  failed: { exit: 'failed', meaning: 'any other failure', next: 'the first line says what failed; -vv prints more' },
  internal: {
    exit: 'failed',
    meaning: 'a bug in the program',
    next: 'report it with the output of hyperbyte debug bundle',
  },
} as const satisfies Record<FailureCode, FailureText>
