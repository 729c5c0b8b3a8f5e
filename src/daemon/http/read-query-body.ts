/** Reads the short body of a query, or of a request about metadata. */

import type { Exchange } from './exchange.js'
import { readBody } from './read-body.js'
import { refuseUnread } from './refuse-unread.js'
import type { ServerContext } from './server-context.js'

export const EMPTY_BODY = new Uint8Array(0)

/** null when the body was refused or the client has left. */
export async function readQueryBody(context: ServerContext, exchange: Exchange): Promise<Uint8Array | null> {
  const { bodyBudget, bodyBuffers, settings } = context
  const { bodyBytesMax: bytesMax, bodySilenceMsMax: silenceMsMax } = settings
  const limits = { bytesMax, silenceMsMax, budget: bodyBudget, buffers: bodyBuffers }
  const body = await readBody(exchange.req, limits)
  switch (body.kind) {
    case 'body':
      // Query texts are short-lived and small; they are not counted while the query runs.
      context.bodyBudget.give(body.heldBytes)
      return exchange.res.closed ? null : body.body
    case 'too-large':
      refuseUnread(exchange, 413, 'Request Entity Too Large')
      return null
    case 'budget-exhausted':
      refuseUnread(exchange, 503, 'too many request bodies in memory, try again')
      return null
    case 'bad-gzip':
      // python-influxdb labels empty bodies as gzip: the parameters are in the URL.
      return EMPTY_BODY
    case 'cut':
      exchange.error(400, body.text)
      return null
    case 'gone':
      return null
  }
}
