/**
 * The engine's errors: one class with a closed set of codes. The engine does not know HTTP; a table beside the routes maps
 * codes to statuses. InfluxDB's clients read and compare the messages. Our own details go into `cause`.
 */

export type ErrorCode =
  /** The request is wrong and will stay wrong: parse errors, bad parameters, type conflicts. */
  | 'invalid'
  | 'database-not-found'
  | 'retention-policy-not-found'
  | 'conflict'
  /** The user may not do this. */
  | 'forbidden'
  | 'body-too-large'
  | 'query-timeout'
  | 'query-interrupted'
  | 'limit-exceeded'
  /** Try again later: queues full, memory full, starting or stopping. */
  | 'unavailable'
  /** This node has stored the points, but too few other nodes have confirmed them in time. */
  | 'write-timeout'
  /** The disk is full or failing; nothing was acknowledged. */
  | 'no-space'
  /** Stored bytes are not what was written. */
  | 'corrupt'
  /** Another process holds the data directory. */
  | 'locked'
  | 'unsupported'
  | 'internal'

export class HyperbyteError extends Error {
  readonly code: ErrorCode
  /** What to do next. Only commands print it; null = the usual hint of the code. */
  readonly hint: string | null

  constructor(code: ErrorCode, message: string, options?: { cause?: unknown; hint?: string }) {
    super(message, options)
    this.name = 'HyperbyteError'
    this.code = code
    this.hint = options?.hint ?? null
  }
}

/** A condition that only a bug can break. */
export function assert(condition: unknown, message: string): asserts condition {
  if (!condition) throw new Error(`assertion failed: ${message}`)
}

/** For the error of a write that has stored some points already, because `unavailable` says that nothing is stored. */
export function asUnconfirmed(cause: unknown): unknown {
  const isUnavailable = cause instanceof HyperbyteError && cause.code === 'unavailable'
  return isUnavailable ? new HyperbyteError('write-timeout', `timeout: ${cause.message}`, { cause }) : cause
}
