/** `/api/v1/aliases`, for a backfill or a restore: GET lists the aliases of the databases that the client may see, and POST sets one. */

import type { AliasDocument } from '../../../client/documents/alias-documents.js'
import { aliasesOf, HyperbyteError } from '../../../engine/index.js'
import type { Identity } from '../../auth/identity.js'
import { may } from '../../auth/may.js'
import type { Exchange } from '../exchange.js'
import type { ServerContext } from '../server-context.js'
import { logChangeByRoute } from '../statement-log.js'

export async function serveAliases(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const doubt = await context.settings.cluster?.learnNames()
  if (doubt) return exchange.error(503, doubt)
  const document =
    exchange.req.method === 'POST' ? await setAlias(context, exchange) : { aliases: listAliases(context, identity) }
  exchange.body(200, 'application/json', `${JSON.stringify(document)}\n`)
}

function listAliases({ engine }: ServerContext, identity: Identity): AliasDocument[] {
  const { meta } = engine.catalog
  return [...aliasesOf(meta).values()]
    .filter(({ database }) => may(identity, 'see', database.name, meta))
    .map(({ database, policy }) => ({ ...policy.alias!, database: database.name, retention_policy: policy.name }))
}

async function setAlias(context: ServerContext, exchange: Exchange): Promise<AliasDocument> {
  const values = ['db', 'rp', 'name', 'id'].map((key) => exchange.param(key))
  if (values.includes('')) throw new HyperbyteError('invalid', 'the parameters db, rp, name and id are required')
  const [database, retentionPolicy, name, id] = values
  const alias = { name, id, ...(exchange.param('renamed') === 'true' && { renamed: true as const }) }
  logChangeByRoute(context, exchange)
  await context.engine.applyMeta({ kind: 'set-alias', database, retentionPolicy, alias })
  return { ...alias, database, retention_policy: retentionPolicy }
}
