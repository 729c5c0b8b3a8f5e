/**
 * Checks at intervals whether continuous queries are due, and lets the engine run them. Only one check runs at a time:
 * a run that takes longer than the interval delays the next check.
 */

import type { ContinuousQueryRunner, Engine, EngineLog } from '../../engine/index.js'

export interface ServiceParts extends Pick<Engine, 'whenAwake'> {
  readonly intervalMs: number
  readonly log: EngineLog
}

export interface ContinuousQueryServiceParts extends ServiceParts {
  readonly runner: ContinuousQueryRunner
  readonly nowNs: () => bigint
}

export interface RunningService {
  /** Stops the running work. May be called several times. */
  close(): Promise<void>
}

export function startContinuousQueryService(parts: ContinuousQueryServiceParts): RunningService {
  const { runner, intervalMs, nowNs, log, whenAwake } = parts
  const controller = new AbortController()
  let running: Promise<void> = Promise.resolve()
  let timer = setTimeout(look, intervalMs)

  function look(): void {
    running = runner
      .runDue(nowNs(), controller.signal)
      .catch((error) => log.error('continuous queries could not run', { error }))
      .then(() =>
        whenAwake(() => {
          if (!controller.signal.aborted) timer = setTimeout(look, intervalMs)
        }),
      )
  }

  return {
    close: async () => {
      clearTimeout(timer)
      controller.abort(new Error('server is shutting down'))
      await running
    },
  }
}
