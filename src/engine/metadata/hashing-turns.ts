/** Logins, new passwords and SCRAM verifiers share two threads of libuv's pool. The others stay free for files and queries. */

import { Semaphore } from '../domain/work/semaphore.js'

/** A process has one pool, however many engines it opens. */
const turns = new Semaphore(2)

export async function inHashingTurn<T>(hash: () => Promise<T>): Promise<T> {
  await turns.acquire()
  try {
    return await hash()
  } finally {
    turns.release()
  }
}
