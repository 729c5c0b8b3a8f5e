/** `POST /api/v1/delete-mark?db=&rp=` returns the mark of `engine/metadata/delete-mark.ts`, and sets one if the database has none. */

import { randomUUID } from 'node:crypto'
import type { DeleteMarkDocument } from '../../../client/documents/delete-mark-document.ts'
import { HyperbyteError } from '../../../engine/index.ts'
import type { Identity } from '../../auth/identity.ts'
import { may } from '../../auth/may.ts'
import type { Exchange } from '../exchange.ts'
import type { ServerContext } from '../server-context.ts'

export async function serveDeleteMark(
  { engine }: ServerContext,
  exchange: Exchange,
  identity: Identity,
): Promise<void> {
  const [database, policy] = [exchange.param('db'), exchange.param('rp')]
  if (!(['read', 'append'] as const).every((action) => may(identity, action, database, engine.catalog.meta, policy)))
    throw new HyperbyteError('forbidden', `READ and WRITE on ${database} required`)
  const document: DeleteMarkDocument = { mark: await engine.markDeletes(database, randomUUID()) }
  exchange.json(200, JSON.stringify(document))
}
