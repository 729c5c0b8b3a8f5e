/** Starts the services beside the HTTP server that the configuration enables. */

import type { ConfigValues } from '../../config/option-table.js'
import type { Engine, EngineLog } from '../../engine/index.js'
import { toSelectLimits } from '../http-options.js'
import { serverDiagnostics } from '../metrics/server-diagnostics.js'
import { toSubscriptionSettings } from '../subscription-options.js'
import { createSystemClock } from '../system-clock.js'
import { startContinuousQueryService } from './continuous-query-service.js'
import { startJobService } from './job-service.js'
import type { RunningService } from './repeat-turns.js'
import { SubscriptionService } from './subscriptions/subscription-service.js'
import { startTaskService } from './task-service.js'

export function startServices(engine: Engine, values: ConfigValues, log: EngineLog): RunningService {
  const services: RunningService[] = []
  const { reports } = engine.observe
  const startedAtMs = Date.now()
  reports.add({ diagnostics: () => serverDiagnostics(values, { startedAtMs, nowMs: Date.now() }) })
  if (values['subscriber.enabled']) {
    const subscriptions = new SubscriptionService(engine, toSubscriptionSettings(values), log)
    reports.add(subscriptions)
    services.push(subscriptions)
  }
  const parts = { intervalMs: values['continuous_queries.run-interval'], log, whenAwake: engine.whenAwake.bind(engine) }
  services.push(startJobService('materialized views', engine.views, parts))
  // Apart from the views, which may wait for a locked slice.
  services.push(startJobService('repairs', engine.repairs, parts))
  if (values['continuous_queries.enabled']) {
    const runner = engine.continuousQueries
    services.push(startContinuousQueryService({ runner, nowNs: createSystemClock(), ...parts }))
  }
  // Apart from the continuous queries, which a long script must not delay.
  if (values['continuous_queries.enabled'] && values['http.flux-enabled'])
    services.push(startTaskService(engine, toSelectLimits(values), parts))
  return {
    close: async () => {
      for (const service of services.splice(0).reverse()) await service.close()
    },
  }
}
