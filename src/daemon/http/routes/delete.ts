/**
 * `/api/v2/delete`, which InfluxDB has since 1.10: deletes the points of a bucket between two times, with the
 * privileges and errors of a DELETE. A bucket `db/rp` means that policy alone; InfluxDB also deletes from the others.
 */

import { Ending, HyperbyteError } from '../../../engine/index.js'
import type { Identity } from '../../auth/authenticator.js'
import { authorizerOf } from '../../auth/query-authorizer.js'
import { deleteStatement } from '../delete-statement.js'
import type { Exchange } from '../exchange.js'
import { refuseUnread } from '../refuse-unread.js'
import type { ServerContext } from '../server-context.js'
import { STATUS_OF_ERROR } from '../status-of-error.js'
import { readQueryBody } from './query.js'
import { readBucket } from './write.js'

export async function serveDelete(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const bucket = readBucket(exchange)
  if (bucket.kind === 'refused') return refuseUnread(exchange, bucket.status, bucket.text)
  const { database, retentionPolicy } = bucket
  const { catalog } = context.engine
  const isMissing = (): boolean => {
    const policies = catalog.database(database)?.retentionPolicies
    return policies === undefined || (retentionPolicy !== '' && policies.every(({ name }) => name !== retentionPolicy))
  }
  const doubt = isMissing() ? await context.settings.cluster?.learnNames() : null
  if (doubt) return refuseUnread(exchange, 503, doubt)
  if (isMissing()) return refuseUnread(exchange, 404, `bucket not found: ${JSON.stringify(exchange.param('bucket'))}`)
  const body = await readQueryBody(context, exchange)
  if (body === null) return
  const ending = new Ending()
  context.runningQueries.add(ending)
  try {
    const events = context.engine.query({
      text: deleteStatement({ retentionPolicy, ...orderOf(body) }),
      database,
      retentionPolicy: '',
      params: null,
      isReadOnlyContext: false,
      nowNs: context.nowNs(),
      limits: context.settings.limits,
      authorizer: authorizerOf(identity, catalog),
      user: identity.kind === 'user' ? identity.user.name : '',
      signal: ending,
    })
    for await (const event of events) {
      if (event.kind !== 'statement-end' || event.error === null) continue
      return exchange.error(event.errorCode === 'unavailable' ? 503 : 400, event.error)
    }
    exchange.json(200, '')
  } catch (error) {
    if (!(error instanceof HyperbyteError)) throw error
    exchange.error(STATUS_OF_ERROR[error.code], error.message)
  } finally {
    context.runningQueries.delete(ending)
  }
}

function orderOf(body: Uint8Array): { start: string; stop: string; predicate: string } {
  let order: unknown
  try {
    order = JSON.parse(Buffer.from(body).toString())
  } catch (cause) {
    throw new HyperbyteError('invalid', 'the body must be {"start":…,"stop":…,"predicate":…}', { cause })
  }
  const { start, stop, predicate = '' } = (order ?? {}) as Readonly<Record<string, unknown>>
  return { start: String(start ?? ''), stop: String(stop ?? ''), predicate: String(predicate) }
}
