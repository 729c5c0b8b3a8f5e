/** The parts of the server that routes use; one object, made when the server starts. */

import type { Ending, Engine, EngineLog } from '../../engine/index.js'
import type { ServerActivity } from '../activity/server-activity.js'
import type { Authenticator } from '../auth/authenticator.js'
import type { ClientRecords } from '../clients/client-records.js'
import type { MergeJobs } from '../debug/merge-jobs.js'
import type { FaultBoard } from '../faults/fault-board.js'
import type { MetricsPage } from '../metrics/metrics-page.js'
import type { RequestMetrics } from '../metrics/request-metrics.js'
import type { ServerStatus } from '../status/server-status.js'
import type { AccessLog } from './access-log.js'
import type { CheckpointSessions } from './checkpoint-sessions.js'
import type { ClientProfiles } from './client-profiles.js'
import type { HttpSettings } from './http-settings.js'
import type { BodyBudget, BodyBuffers } from './read-body.js'
import type { WriteThrottle } from './write-throttle.js'

export interface ServerContext {
  readonly engine: Engine
  readonly settings: HttpSettings
  readonly log: EngineLog
  readonly authenticator: Authenticator
  readonly bodyBudget: BodyBudget
  readonly bodyBuffers: BodyBuffers
  readonly writeThrottle: WriteThrottle
  readonly clients: ClientRecords
  /** Null unless it is enabled. */
  readonly accessLog: AccessLog | null
  readonly metrics: RequestMetrics
  readonly metricsPage: MetricsPage
  readonly checkpoints: CheckpointSessions
  readonly clientProfiles: ClientProfiles
  readonly activity: ServerActivity
  readonly mergeJobs: MergeJobs
  readonly status: ServerStatus
  /** Null unless fault injection is enabled. */
  readonly faults: FaultBoard | null
  /** The requests are the server's own. */
  readonly isRehearsal: boolean
  readonly startedAtMs: number
  readonly nowNs: () => bigint
  /** Running queries; a closing server may abort them. */
  readonly runningQueries: Set<Ending>
}
