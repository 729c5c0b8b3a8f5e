/**
 * Prepares a server for its first clients: decodes the newest files, and then asks what dashboards ask. Node compiles code only after
 * it has run for a while. Without this, the first hundred questions after a start take several times as long as later ones.
 *
 * A server with data rehearses before it listens. A new server rehearses beside its writes, as soon as its files have enough rows.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { ClientRecords } from '../clients/client-records.js'
import { ClientProfiles } from '../http/client-profiles.js'
import { handleRequest } from '../http/handle-request.js'
import type { ServerContext } from '../http/server-context.js'
import { RequestMetrics } from '../metrics/request-metrics.js'
import { findSubject, questionOf, type Subject } from './dashboard-questions.js'
import { openOwnConnection } from './own-connection.js'

/** After so many questions, those of clients included, Node has compiled most of their way. */
const QUESTION_COUNT = 700
/** A third of the time is for decoding: some million rows of ten fields. */
const DECODING_SHARE = 1 / 3
const END_MS = 100
const LOOK_MS = 500
const BESIDE_WRITES_MS_MAX = 30_000
const NS_PER_MS = 1_000_000n

/** Resolves when the server may listen. `closing` ends the rehearsal. */
export async function rehearse(context: ServerContext, closing: AbortSignal): Promise<void> {
  const { engine, log, settings } = context
  const { warmUpMsMax } = settings
  if (warmUpMsMax === 0) return
  const subject = findSubject(engine)
  if (subject === null) return void rehearseLater(context, closing).catch(ignore)
  log.info('warming up', { msMax: warmUpMsMax })
  await runFor(warmUpMsMax, closing, async (signal) => {
    await engine.warmUp(warmUpMsMax * DECODING_SHARE)
    await askAbout(context, subject, signal, async (turn) => turn < QUESTION_COUNT)
  })
}

/** For errors of the rehearsal: a client that asks the same gets them. */
function ignore(): void {}

async function runFor(
  msMax: number,
  closing: AbortSignal,
  work: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const ending = new AbortController()
  const done = work(ending.signal).catch(ignore)
  await Promise.race([done, sleep(msMax, null, { signal: closing }).catch(ignore)])
  ending.abort(new Error('the rehearsal is over'))
  // The last question ends soon, unless it waits for a whole file to be checked.
  await Promise.race([done, sleep(END_MS)])
}

async function rehearseLater(context: ServerContext, closing: AbortSignal): Promise<void> {
  const { counts } = context.metrics
  const subject = await waitForSubject(context, closing)
  if (subject === null) return
  let { queryCount } = counts
  await runFor(BESIDE_WRITES_MS_MAX, closing, (signal) =>
    askAbout(context, subject, signal, async (turn) => {
      // Clients go first.
      while (counts.queryCount > queryCount || counts.activeQueryCount > 0) {
        queryCount = counts.queryCount
        await sleep(LOOK_MS, null, { signal })
      }
      return turn + queryCount < QUESTION_COUNT
    }),
  )
}

/** Returns null when clients have asked enough meanwhile. */
async function waitForSubject({ engine, metrics }: ServerContext, signal: AbortSignal): Promise<Subject | null> {
  for (let seenCount = 0; metrics.counts.queryCount < QUESTION_COUNT; ) {
    await sleep(LOOK_MS, null, { signal, ref: false })
    const { flushCount } = engine.observe.stats()
    const subject = flushCount > seenCount ? findSubject(engine) : null
    if (subject !== null) return subject
    seenCount = flushCount
  }
  return null
}

async function askAbout(
  context: ServerContext,
  subject: Subject,
  signal: AbortSignal,
  mayAsk: (turn: number) => Promise<boolean>,
): Promise<void> {
  const own = ownContextOf(context)
  const lastMs = await findLastMs(own, subject, signal)
  const target = `/query?db=${encodeURIComponent(subject.database)}`
  for (let turn = 0; !signal.aborted; ) {
    const connection = await openOwnConnection((req, res) => handleRequest(own, req, res, false))
    signal.addEventListener('abort', connection.close)
    try {
      await connection.get('/ping')
      // Node throws away compiled code when it meets something new, such as the first request on a connection.
      for (const end = 2 * turn + 1; turn < end; turn++) {
        if (signal.aborted || !(await mayAsk(turn))) return
        const epoch = turn % 3 === 0 ? '&epoch=ms' : ''
        await connection.get(`${target}${epoch}&q=${encodeURIComponent(questionOf(subject, turn, lastMs))}`)
      }
    } finally {
      signal.removeEventListener('abort', connection.close)
      connection.close()
    }
  }
}

/** The server's own requests have no user, count for nothing, and take no client's place. */
function ownContextOf(context: ServerContext): ServerContext {
  const { settings } = context
  const log = { info: ignore, warn: ignore, error: ignore }
  return {
    ...context,
    isRehearsal: true,
    settings: { ...settings, isAuthEnabled: false },
    log,
    clients: new ClientRecords(log),
    accessLog: null,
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
