/**
 * A user whose password was set while the PostgreSQL listener was off has no SCRAM verifier, and none can be made from the hash. So
 * the server makes one in the background when it next sees the password, at a login over HTTP.
 */

import { randomBytes } from 'node:crypto'
import { type Engine, type EngineLog, makeScramVerifier, SALT_BYTES, type User } from '../../engine/index.js'

/** After a failure, as in a cluster without a leader. */
const RETRY_MS = 10_000

/** Returns the function to call at each login with the right password. */
export function addMissingVerifiers(engine: Engine, log: EngineLog): (user: User, password: string) => void {
  const startedHashes = new Set<string>()
  const add = async ({ name, passwordHash }: User, password: string): Promise<void> => {
    startedHashes.add(passwordHash)
    try {
      const scram = await makeScramVerifier(password, randomBytes(SALT_BYTES))
      await engine.applyMeta({ kind: 'set-scram', name, passwordHash, scram })
    } catch (error) {
      log.warn('cannot store the SCRAM verifier of a user', { user: name, reason: (error as Error).message })
    }
    setTimeout(() => startedHashes.delete(passwordHash), RETRY_MS).unref()
  }
  return (user, password) => {
    const isMissing = user.scram === undefined && engine.catalog.isScramStored
    if (isMissing && !startedHashes.has(user.passwordHash)) void add(user, password)
  }
}
