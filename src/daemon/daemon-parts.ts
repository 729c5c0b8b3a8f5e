/**
 * Loads the engine and the HTTP server only when they are needed: loading them takes longer than `--version`.
 */

import type { DaemonParts } from './run-daemon.js'

export async function loadDaemonParts(): Promise<DaemonParts> {
  const [{ openEngine }, { startHttpServer }, { startServices }] = await Promise.all([
    import('../engine/index.js'),
    import('./http/start-http-server.js'),
    import('./services/start-services.js'),
  ])
  const startPostgresServer: DaemonParts['startPostgresServer'] = async (services, settings) =>
    (await import('./postgres/start-postgres-server.js')).startPostgresServer(services, settings)
  const startInput: DaemonParts['startInput'] = async (services, input, values) =>
    (await import('./inputs/start-input.js')).startInput(services, input, values)
  return { openEngine, startHttpServer, startPostgresServer, startInput, startServices }
}
