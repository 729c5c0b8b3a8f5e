/**
 * The shares of libuv's thread pool, which has 26 threads and one queue. Work that clients can multiply waits for its share outside
 * that queue. So the WAL, the registry and a flush always find a thread, and their time is the disk's alone.
 * docs/internals/decisions/thread-pool.md lists all users.
 */

import pLimit from 'p-limit'

/** Like the pool, these belong to the process. */
export const POOL_SHARES = {
  fileReads: pLimit(8),
  gunzip: pLimit(2),
} as const
