/**
 * Loads the engine and the HTTP server only when they are needed: loading DuckDB alone takes longer than `--version`.
 */

import type { DaemonParts } from './run-daemon.js'

export async function loadDaemonParts(): Promise<DaemonParts> {
  const [{ openEngine }, { rehearse }, { startHttpServer }, { startServices }] = await Promise.all([
    import('../engine/index.js'),
    import('./rehearsal/rehearse.js'),
    import('./http/start-http-server.js'),
    import('./services/start-services.js'),
  ])
  return {
    openEngine,
    startHttpServer: (engine, settings, log, shared, stopAsked) =>
      startHttpServer(engine, settings, log, shared, async (context, closing) => {
        // A node of a cluster may have to begin anew before anybody asks it.
        if (settings.cluster === undefined) await Promise.race([rehearse(context, closing), stopAsked])
      }),
    startServices,
  }
}
