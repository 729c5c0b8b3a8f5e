/**
 * A database that has run with authentication keeps it when `http.auth-enabled` is missing, as after a restore without the old
 * configuration. The mark is in the metadata, so backups, the nodes of a cluster and a move all carry it.
 */

import { ConfigError } from '../../config/load-config.ts'
import type { ConfigValues } from '../../config/option-table.ts'
import { type Engine, HyperbyteError, type MetaState, needsLogins } from '../../engine/index.ts'
import { type RunningService, repeatRounds } from '../services/repeat-rounds.ts'

export const AUTH_CHOICES =
  'set http.auth-enabled = true (HYPERBYTE_HTTP_AUTH_ENABLED) to check logins, or set it to false to let every client do everything'

const RETRY_MS = 1000

/** For a start without `http.auth-enabled`. Throws where that would leave open what somebody has meant to protect. */
export function checkDefaultLogins(meta: MetaState, values: ConfigValues): void {
  if (!needsLogins(meta) && meta.tokens !== undefined)
    throw new ConfigError([`${values['data.dir']} has tokens, but nothing would check them; ${AUTH_CHOICES}`])
  if (meta.keepsLogins && values['cluster.bind-address'] !== null && values['cluster.secret'] === '')
    throw new ConfigError([
      `${values['data.dir']} was used with authentication, so the cluster needs cluster.secret; set the same value on every node`,
    ])
}

/**
 * Stores the mark. A single server does that before it listens. A cluster needs a leader and upgraded nodes first, and a full disk
 * needs room, so the returned service tries again.
 */
export async function keepLogins(engine: Engine, isInCluster: boolean): Promise<RunningService | null> {
  const store = async (): Promise<boolean> => {
    if (engine.catalog.meta.keepsLogins) return true
    return await engine.applyMeta({ kind: 'keep-logins' }).then(
      () => true,
      (error) => (error instanceof HyperbyteError ? false : Promise.reject(error)),
    )
  }
  if (!isInCluster && (await store())) return null
  const whileMissing = (resume: () => void) => engine.catalog.meta.keepsLogins || resume()
  return repeatRounds(0, whileMissing, () => store().then(() => RETRY_MS))
}
