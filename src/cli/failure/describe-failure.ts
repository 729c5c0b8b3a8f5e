/**
 * Translates every error of a command into one shape: exit code, a code for scripts, a message and a hint. Errors of
 * oclif (unknown flag, missing argument) keep their texts and their exit codes.
 */

import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ClientError, type ClientErrorKind } from '../../client/client-error.ts'
import { NO_CLUSTER } from '../../client/documents/cluster-documents.ts'
import { WITHOUT_MAJORITY } from '../../client/health/ways-out.ts'
import { shell } from '../../engine/client.ts'
import type { ErrorCode, HyperbyteError } from '../../engine/index.ts'
import { BackupError, type BackupErrorKind } from '../../operations/backup/backup-error.ts'
import { Interruption } from '../../operations/interruption.ts'
import { type ExitName, exitCode } from './exit-codes.ts'
import { OperationError } from './operation-error.ts'
import { repairHint } from './repair-hint.ts'
import { syntaxHint } from './syntax-hint.ts'

export interface Failure {
  readonly exit: number
  readonly code: string
  readonly message: string
  readonly hint: string | null
  /** The server that failed, when the error tells it. */
  readonly host?: string | null
  /** True for a failure of this machine or of a backup repository, whichever server has answered before. */
  readonly isElsewhere?: boolean
  /** Further keys of the error under `--json`. */
  readonly details?: object
  /** False for a bug, which is printed with its stack trace. */
  readonly isExpected: boolean
}

const EXIT_OF_CLIENT_ERROR = {
  unreachable: 'unreachable',
  denied: 'denied',
  missing: 'missing',
  rejected: 'failed',
  partial: 'partial',
  conflict: 'conflict',
  'no-space': 'no-space',
  unexpected: 'failed',
  usage: 'usage',
} as const satisfies Record<ClientErrorKind, ExitName>

const EXIT_OF_BACKUP_ERROR = {
  missing: 'missing',
  damaged: 'mismatch',
  conflict: 'conflict',
  locked: 'locked',
  denied: 'denied',
  'too-new': 'conflict',
  usage: 'usage',
} as const satisfies Record<BackupErrorKind, ExitName>

const EXIT_OF_ENGINE_ERROR = {
  invalid: 'failed',
  'database-not-found': 'missing',
  'retention-policy-not-found': 'missing',
  conflict: 'conflict',
  forbidden: 'denied',
  'body-too-large': 'failed',
  'query-timeout': 'failed',
  'query-interrupted': 'failed',
  'limit-exceeded': 'failed',
  unavailable: 'unreachable',
  'write-timeout': 'unreachable',
  'no-space': 'no-space',
  corrupt: 'mismatch',
  locked: 'locked',
  unsupported: 'conflict',
  internal: 'failed',
} as const satisfies Record<ErrorCode, ExitName>

/** What nodes of a cluster say when too many others are away. */
const HINT_OF_STALE_NODE =
  'use another node, or add --read-consistency one to read what this node has, which may lack rows'
const NO_QUORUM = /^(?:write needs \d+ of \d+ nodes|the cluster has no leader|no leader: |too few nodes have answered)/

const HINT_OF_MISSING_DATABASE =
  'hyperbyte db list lists the databases, hyperbyte db create NAME creates one (with the same --host or --data-dir)'

const HINT_OF_NO_USER = 'the server has no user yet: hyperbyte user create NAME --admin, with its address as --host'

/** A wrong name with a password gets "authorization failed". */
const HINT_OF_TOKEN_USER =
  'the user of the token does not exist: create it, or issue another token with hyperbyte user token NAME'
const REFUSED_TOKEN = /\btoken\b|^signature is invalid|^bearer auth disabled/i
const HINT_OF_TOKEN =
  'issue a new token with hyperbyte user token NAME; it needs the http.shared-secret that the server has'

const HINT_OF_TIMEOUT =
  'query a shorter time range (export: --partition day), or raise coordinator.query-timeout on the server'

const HINT_OF_ENGINE_ERROR: Partial<Record<ErrorCode, string>> = {
  'database-not-found': HINT_OF_MISSING_DATABASE,
  unsupported: 'use the version of hyperbyte that wrote it, or a newer one',
}

function hintOfClientError({ kind, host, hint, message, status }: ClientError): string | null {
  if (hint !== null) return hint
  if (/\ba read with consistency=/.test(message)) return HINT_OF_STALE_NODE
  if (NO_QUORUM.test(message)) return `start the nodes that hyperbyte cluster status shows as away; ${WITHOUT_MAJORITY}`
  if (message.includes('create admin user first')) return HINT_OF_NO_USER
  if (status === 401 && message === 'user not found') return HINT_OF_TOKEN_USER
  if (/^the token |" token is not authorized/.test(message))
    return 'an admin sees the tokens with hyperbyte token list, and makes one with hyperbyte token create'
  if (status === 401 && REFUSED_TOKEN.test(message)) return HINT_OF_TOKEN
  if (/requires admin privilege|admin privilege required/.test(message))
    return 'this needs an admin: give the name of one with --username'
  if (message === NO_CLUSTER) return 'start a cluster with hyperbyte serve --cluster HOST:PORT'
  if (/^database not found: /.test(message)) return HINT_OF_MISSING_DATABASE
  if (message.includes('could not find bucket "'))
    return 'a bucket is DATABASE or DATABASE/POLICY; the script buckets() lists those that you may read'
  if (message === 'database name required') return 'add --database NAME; hyperbyte db list lists the databases'
  if (message.includes('only with rollups=off')) return 'the flag for that is --rollups off'
  const ofInput = repairHint(message) ?? syntaxHint(message)
  if (ofInput !== null) return ofInput
  if (message.includes('query-timeout limit exceeded')) return HINT_OF_TIMEOUT
  if (/ file system is read-only/.test(message)) return 'repair the disk of the server, or remount it read-write'
  if (/ while the server ran\b/.test(message))
    return 'mount that disk or move the directory back, or restart the server'
  if (message.includes('check tier.url'))
    return 'hyperbyte tier status shows the tier.url in use; a change needs a restart'
  if (status === 503) return shell`try again later; hyperbyte debug status --host ${host ?? 'URL'} shows what is wrong`
  if (kind === 'unreachable' && message.endsWith('the connection was closed'))
    return shell`is the server running? It also drops a client that reads nothing for 30 s. Try hyperbyte ping --host ${host ?? 'URL'} --ready --wait 30s`
  if (kind === 'unreachable')
    return shell`is the server running? hyperbyte ping --host ${host ?? 'URL'} --ready --wait 30s`
  return null
}

/** The hint for an exit code when the error itself has none. Exit codes of successful commands need no hint. */
const NEXT = {
  missing: 'list what exists: hyperbyte db list, hyperbyte backup list, ls',
  conflict: 'name another target, or see the flags of the command for an existing one: hyperbyte help errors',
  denied: 'give --username and HYPERBYTE_PASSWORD or --password-file, or --token-file with a token that has the scope',
  locked: 'stop the process that is using it, or use --host instead of --data-dir to go through the server',
  'no-space': 'free disk space there, then run the same command again',
} as const satisfies Partial<Record<ExitName, string>>

const NEXT_OF_ALL = 'hyperbyte help errors'

/** Errors of the operating system. Their messages name the address or the path. */
const SYSTEM_ERRORS: ReadonlyMap<string, { readonly exit: ExitName; readonly hint: string | null }> = new Map([
  [
    'EADDRINUSE',
    { exit: 'failed', hint: 'another program listens there; choose another address with --bind or --postgres' },
  ],
  ['EADDRNOTAVAIL', { exit: 'failed', hint: 'this machine does not have that address; choose another with --bind' }],
  ['EACCES', { exit: 'failed', hint: 'this user may not do that' }],
  ['EPERM', { exit: 'failed', hint: 'this user may not do that' }],
  ['EROFS', { exit: 'failed', hint: null }],
  ['ENOSPC', { exit: 'no-space', hint: null }],
  ['EDQUOT', { exit: 'no-space', hint: null }],
])

export function describeFailure(error: unknown): Failure {
  if (error instanceof OperationError) {
    const failure = { ...expected(error.exit, error.exit, error.message, error.hint), details: error.details }
    return isSystemError(error.cause) ? { ...failure, isElsewhere: true } : failure
  }
  if (error instanceof Interruption) {
    const hint = error.resume === null ? null : `to continue: ${error.resume}`
    const exit = error.signal === 'SIGINT' ? 130 : 143
    return { exit, code: 'interrupted', message: error.message, hint, isExpected: true }
  }
  if (error instanceof ClientError) {
    const [exit, code] = NO_QUORUM.test(error.message)
      ? (['no-leader', 'no-leader'] as const)
      : ([EXIT_OF_CLIENT_ERROR[error.kind], error.kind] as const)
    const failure = expected(exit, code, error.message, hintOfClientError(error))
    return error.host === null ? failure : { ...failure, host: error.host }
  }
  if (error instanceof BackupError) {
    return elsewhere(EXIT_OF_BACKUP_ERROR[error.kind], error.kind, error.message, error.hint)
  }
  if (isNamed(error, 'HyperbyteError')) {
    const { code, message, hint } = error as HyperbyteError
    return elsewhere(EXIT_OF_ENGINE_ERROR[code], code, message, hint ?? HINT_OF_ENGINE_ERROR[code] ?? null)
  }
  if (isNamed(error, 'ConfigError')) {
    return expected('usage', 'usage', error.message, 'hyperbyte config show --defaults lists every option')
  }
  if (isTemporaryRefused(error as NodeJS.ErrnoException)) {
    const hint = `this command needs a temporary directory: set TMPDIR to a writable one, or mount a volume at ${tmpdir()}`
    return elsewhere('failed', 'failed', (error as Error).message, hint)
  }
  if ((error as NodeJS.ErrnoException).syscall === 'mkdir' && isNoPlace(error as NodeJS.ErrnoException)) {
    return expected(
      'failed',
      'failed',
      (error as Error).message,
      'the system allows no directory there; name another path',
    )
  }
  const system = SYSTEM_ERRORS.get(systemCodeOf(error as NodeJS.ErrnoException))
  if (system !== undefined) {
    const { message, hint = system.hint } = error as Error & { hint?: string }
    return elsewhere(system.exit, system.exit, message, hint)
  }
  const { message, oclif } = error as { message?: string; oclif?: { exit?: number | false } }
  const isOclifError = typeof oclif?.exit === 'number'
  return {
    exit: isOclifError ? (oclif.exit as number) : exitCode('failed'),
    code: isOclifError && oclif.exit === exitCode('usage') ? 'usage' : 'internal',
    message: message ?? String(error),
    hint: null,
    isExpected: isOclifError,
  }
}

/** DuckDB's errors have the system's words, and no code. */
function systemCodeOf({ code, message }: NodeJS.ErrnoException): string {
  return code ?? (/no space left on device/i.test(message ?? '') ? 'ENOSPC' : '')
}

/** The system's temporary directory is missing or read-only, as in a container with a read-only root. */
function isTemporaryRefused({ code = '', syscall, path = '' }: NodeJS.ErrnoException): boolean {
  if (!['EROFS', 'EACCES', 'ENOENT', 'ENOTDIR'].includes(code)) return false
  const prefix = syscall === 'mkdtemp' ? 'hyperbyte-' : 'hyperbyte-restore-'
  return path.startsWith(join(tmpdir(), prefix))
}

/** mkdir fails so below a file, and in system directories such as `/proc`. */
function isNoPlace({ code }: NodeJS.ErrnoException): boolean {
  return code === 'ENOENT' || code === 'ENOTDIR' || code === 'EEXIST'
}

function expected(exit: ExitName, code: string, message: string, hint: string | null): Failure {
  return { exit: exitCode(exit), code, message, hint: hint ?? nextAfter(exit), isExpected: true }
}

function elsewhere(...parts: Parameters<typeof expected>): Failure {
  return { ...expected(...parts), isElsewhere: true }
}

/** Errors of connections have an address instead, and come as `ClientError`. */
function isSystemError(error: unknown): boolean {
  return error instanceof Error && 'syscall' in error
}

/** Null for usage errors, because the command adds its nearest example instead. */
function nextAfter(exit: ExitName): string | null {
  if (exit === 'usage') return null
  return (NEXT as Partial<Record<ExitName, string>>)[exit] ?? NEXT_OF_ALL
}

/** Compares names, so that a command need not load the engine or the configuration only to recognise their errors. */
function isNamed(error: unknown, name: string): error is Error {
  return error instanceof Error && error.name === name
}
