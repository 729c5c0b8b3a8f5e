/**
 * Prepares a server for its first clients: decodes the newest files, and then asks what dashboards ask. Node compiles code only after
 * it has run for a while. Without this, the first hundred questions after a start take several times as long as later ones.
 */

import { setTimeout as sleep } from 'node:timers/promises'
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
const NS_PER_MS = 1_000_000n

export async function rehearse(context: ServerContext): Promise<void> {
  const { engine } = context
  const subject = findSubject(engine)
  if (subject === null) return
  const ending = new AbortController()
  const questions = askAbout(context, subject, ending.signal).catch(() => {
    // A client that asks the same gets the error.
  })
  await Promise.race([questions, sleep(REHEARSAL_MS)])
  ending.abort(new Error('the rehearsal is over'))
  // The last question ends soon, unless it waits for a whole file to be checked.
  await Promise.race([questions, sleep(END_MS)])
  engine.forgetStatements()
}

async function askAbout(context: ServerContext, subject: Subject, signal: AbortSignal): Promise<void> {
  await context.engine.warmUp(DECODING_MS)
  const lastMs = await findLastMs(context, subject, signal)
  // These requests have no user, and count for nothing.
  const own = { ...context, settings: { ...context.settings, isAuthEnabled: false }, metrics: new RequestMetrics() }
  const connection = await openOwnConnection((req, res) => handleRequest(own, req, res, false))
  signal.addEventListener('abort', connection.close)
  try {
    const target = `/query?db=${encodeURIComponent(subject.database)}`
    for (let turn = 0; !signal.aborted; turn++) {
      const epoch = turn % 3 === 0 ? '&epoch=ms' : ''
      await connection.get(`${target}${epoch}&q=${encodeURIComponent(questionOf(subject, turn, lastMs))}`)
    }
  } finally {
    connection.close()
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
    signal,
  })
  for await (const event of events) {
    if (event.kind === 'frame') return Number((event.frame.columns[0].column.values[0] as bigint) / NS_PER_MS)
  }
  return 0
}
