/**
 * Fills the database `demo`. The history goes straight into the engine. Live points go through the server's own HTTP listener,
 * so that `top` and the metrics show them.
 */

import { once } from 'node:events'
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import type { Engine, PointColumns } from '../../engine/index.js'
import type { DaemonLog } from '../open-log.js'
import type { RunningService } from '../services/continuous-query-service.js'
import type { StopSignals } from '../stop-signals.js'
import { demoPoints, historyOf } from './demo-points.js'

const DATABASE = 'demo'
const WEEK_NS = 604_800_000_000_000n
const POLICY = { name: 'autogen', durationNs: 0n, shardGroupDurationNs: WEEK_NS, replication: 1 }
const STEP_MS = 1000
/** A machine that has slept for longer leaves a gap. */
const CATCH_UP_MS_MAX = 3_600_000

export class DemoWriter {
  readonly #startedMs = Date.now()
  #endMs = this.#startedMs
  #isFailing = false

  /** Resolves when the month is in files, or soon after a stop signal. */
  async writeHistory(engine: Engine, signals: StopSignals): Promise<void> {
    await engine.applyMeta({ kind: 'create-database', name: DATABASE, policy: POLICY })
    const nowNs = BigInt(this.#startedMs) * 1_000_000n
    for (const samples of historyOf(this.#startedMs)) {
      if (signals.received() !== null) return
      const columns = demoPoints(samples, this.#startedMs)
      await engine.writeColumns({ database: DATABASE, retentionPolicy: '', columns, nowNs })
    }
    await engine.flush()
  }

  keepWriting(url: string, log: DaemonLog): RunningService {
    let writing: Promise<void> | null = null
    const timer = setInterval(() => {
      writing ??= this.#writeNext(url, log).finally(() => {
        writing = null
      })
    }, STEP_MS)
    return {
      close: async () => {
        clearInterval(timer)
        await writing
      },
    }
  }

  async #writeNext(url: string, log: DaemonLog): Promise<void> {
    const startMs = Math.max(this.#endMs, Date.now() - CATCH_UP_MS_MAX)
    this.#endMs = Date.now()
    const lines = demoPoints({ startMs, endMs: this.#endMs, stepMs: STEP_MS }, this.#startedMs).flatMap(printLines)
    try {
      const call = request(`${url}/write?db=${DATABASE}`, { method: 'POST', agent: false })
      const [response] = await once(call.end(lines.join('\n')), 'response')
      const body = await text(response)
      if (response.statusCode !== 204) throw new Error(body.trim())
      this.#isFailing = false
    } catch (error) {
      // The user may drop the database, and restore it later.
      const reason = (error as Error).message
      if (!this.#isFailing) log.warn('the demo cannot write new points, and keeps trying', { reason })
      this.#isFailing = true
    }
  }
}

/** A sensor has one series and one float field, and its names need no escapes. */
function printLines({ measurement, series: [tags], fields: [field], timestamps, rowCount }: PointColumns): string[] {
  const key = [measurement, ...tags.map((tag) => tag.join('='))].join(',')
  return Array.from({ length: rowCount }, (_, i) => `${key} ${field.name}=${field.values[i]} ${timestamps[i]}`)
}
