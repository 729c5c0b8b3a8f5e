/**
 * Prepares a server for its first clients: decodes the newest files, and then asks what dashboards ask. Node compiles code only after
 * it has run for a while. Without this, the first hundred questions after a start take several times as long as later ones.
 *
 * A server with data rehearses before it listens. A new server rehearses beside its writes, as soon as its files have enough rows.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { ClientProfiles } from '../http/client-profiles.js'
import { handleRequest } from '../http/handle-request.js'
import type { ServerContext } from '../http/server-context.js'
import { RequestMetrics } from '../metrics/request-metrics.js'
import { findSubject, questionOf, type Subject } from './dashboard-questions.js'
import { openOwnConnection } from './own-connection.js'

/** The start takes at most so much longer. With less, the first fifty questions take twice as long. */
const REHEARSAL_MS = 1500
/** Of that, for decoding: some million rows of ten fields. */
const DECODING_MS = 500
const END_MS = 100
const LOOK_MS = 500
/** A new server stops after so many questions, those of clients included, or after so much time. */
const QUESTIONS_MAX = 300
const BESIDE_WRITES_MS = 30_000
const NS_PER_MS = 1_000_000n

/** Resolves when the server may listen. `closing` ends the rehearsal. */
export async function rehearse(context: ServerContext, closing: AbortSignal): Promise<void> {
  const subject = findSubject(context.engine)
  if (subject === null) return void rehearseLater(context, closing).catch(leaveToClients)
  context.log.info('warming up', { msMax: REHEARSAL_MS })
  const ending = new AbortController()
  const questions = context.engine
    .warmUp(DECODING_MS)
    .then(() => askAbout(context, subject, ending.signal, async () => true))
    .catch(leaveToClients)
  await Promise.race([questions, sleep(REHEARSAL_MS, null, { signal: closing }).catch(() => {})])
  ending.abort(new Error('the rehearsal is over'))
  // The last question ends soon, unless it waits for a whole file to be checked.
  await Promise.race([questions, sleep(END_MS)])
}

/** A client that asks the same gets the error. */
function leaveToClients(): void {}

async function rehearseLater(context: ServerContext, signal: AbortSignal): Promise<void> {
  const { engine, metrics } = context
  let subject: Subject | null = null
  for (let seenCount = 0; subject === null; ) {
    await sleep(LOOK_MS, null, { signal, ref: false })
    if (metrics.counts.queryCount >= QUESTIONS_MAX) return
    const { flushCount } = engine.observe.stats()
    if (flushCount > seenCount) subject = findSubject(engine)
    seenCount = flushCount
  }
  const endMs = performance.now() + BESIDE_WRITES_MS
  let { queryCount } = metrics.counts
  await askAbout(context, subject, signal, async (turn) => {
    while (metrics.counts.queryCount > queryCount || metrics.counts.activeQueryCount > 0) {
      queryCount = metrics.counts.queryCount
      await sleep(LOOK_MS, null, { signal, ref: false })
    }
    return turn + queryCount < QUESTIONS_MAX && performance.now() < endMs
  })
}

async function askAbout(
  context: ServerContext,
  subject: Subject,
  signal: AbortSignal,
  mayAsk: (turn: number) => Promise<boolean>,
): Promise<void> {
  const own = ownContextOf(context)
  const lastMs = await findLastMs(own, subject, signal)
  const connection = await openOwnConnection((req, res) => handleRequest(own, req, res, false))
  signal.addEventListener('abort', connection.close)
  try {
    const target = `/query?db=${encodeURIComponent(subject.database)}`
    for (let turn = 0; !signal.aborted && (await mayAsk(turn)); turn++) {
      const epoch = turn % 3 === 0 ? '&epoch=ms' : ''
      await connection.get(`${target}${epoch}&q=${encodeURIComponent(questionOf(subject, turn, lastMs))}`)
    }
  } finally {
    connection.close()
  }
}

/** The server's own requests have no user, count for nothing, and take no client's place. */
function ownContextOf(context: ServerContext): ServerContext {
  const { settings } = context
  return {
    ...context,
    isRehearsal: true,
    settings: { ...settings, isAuthEnabled: false, limits: { ...settings.limits, timeoutMs: REHEARSAL_MS } },
    log: { info: leaveToClients, warn: leaveToClients, error: leaveToClients },
    metrics: new RequestMetrics(),
    clientProfiles: new ClientProfiles(),
    faults: null,
    runningQueries: new Set(),
  }
}

/** Returns the time of the first host's last point; 0 when it has none. */
async function findLastMs(
  { engine, settings, nowNs }: ServerContext,
  { database, from, fields, hosts }: Subject,
  signal: AbortSignal,
): Promise<number> {
  const events = engine.query({
    text: `SELECT last(${fields[0]}) FROM ${from} WHERE ${hosts[0]}`,
    database,
    retentionPolicy: '',
    params: null,
    isReadOnlyContext: true,
    nowNs: nowNs(),
    limits: settings.limits,
    authorizer: null,
    isUnlisted: true,
    signal,
  })
  for await (const event of events) {
    if (event.kind === 'frame') return Number((event.frame.columns[0].column.values[0] as bigint) / NS_PER_MS)
  }
  return 0
}
