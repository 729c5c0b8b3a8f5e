/**
 * `/api/v1/tokens`: GET lists the stored tokens, POST creates some, and `DELETE ?name=` revokes one. Values are only in bodies,
 * because proxies log URLs.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { TokenOrder } from '../../../client/documents/token-documents.js'
import { tokenAdminOf } from '../../auth/token-admin.js'
import type { Exchange } from '../exchange.js'
import { parseJsonObject } from '../read-json-body.js'
import { readQueryBody } from '../read-query-body.js'
import type { ServerContext } from '../server-context.js'
import { logChangeByRoute } from '../statement-log.js'

const CONFIRM_MS_MAX = 3000
const LOOK_MS = 50

export async function serveTokens(context: ServerContext, exchange: Exchange): Promise<void> {
  const { cluster } = context.settings
  const body = await readQueryBody(context, exchange)
  if (body === null) return
  const order = exchange.req.method === 'POST' ? parseOrder(body) : null
  const doubt = await cluster?.learnNames()
  if (doubt) return exchange.error(503, doubt)
  const admin = tokenAdminOf(context.engine, (text) => logChangeByRoute(context, exchange, text))
  const answer = (document: object) =>
    exchange.body(200, 'application/json', `${JSON.stringify(document)}\n`, 'Cache-Control', 'no-store')
  const checking = { is_auth_enabled: context.authenticator.isEnabled }
  if (order) return answer({ ...(await admin.create(order)), ...checking })
  if (exchange.req.method === 'GET') return answer({ ...(await admin.list()), ...checking })
  const revoked = await admin.revoke(exchange.param('name'))
  if (revoked === null) return exchange.error(404, 'token not found')
  answer({ ...revoked, unconfirmed_nodes: await waitForNodes(context) })
}

function parseOrder(body: Uint8Array): TokenOrder {
  return Object(parseJsonObject(body, 'the body must be JSON, such as {"names":["porch"],"scopes":["append:home"]}'))
}

/** Waits until all nodes have applied the committed changes. Returns the nodes that have not said so in time. */
export async function waitForNodes({ settings }: ServerContext): Promise<number[]> {
  const view = settings.cluster?.view
  if (!view) return []
  const index = view.quickView().raft.commit_index
  const endMs = performance.now() + CONFIRM_MS_MAX
  for (;;) {
    const { nodes, views } = await view.document()
    const behind = nodes.filter(({ id }) => !views.some(({ node, raft }) => node === id && raft.applied_index >= index))
    if (behind.every(({ state }) => state === 'away') || performance.now() > endMs) return behind.map(({ id }) => id)
    await sleep(LOOK_MS)
  }
}
