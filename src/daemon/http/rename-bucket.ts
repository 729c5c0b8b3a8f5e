/** Gives a bucket another name, in one change of its alias. Its ID, its points and the privileges on its database stay. */

import { quoteName } from '../../engine/client.js'
import { bucketIdOf, HyperbyteError, type NamedBucket } from '../../engine/index.js'
import type { Identity } from '../auth/identity.js'
import { may } from '../auth/may.js'
import { isOfVersion1 } from './bucket-documents.js'
import type { Exchange } from './exchange.js'
import { runChange } from './run-change.js'
import type { ServerContext } from './server-context.js'
import { logChangeByRoute } from './statement-log.js'

/** Throws `invalid`, `forbidden`, `conflict` or `unavailable`. */
export async function renameBucket(
  context: ServerContext,
  exchange: Exchange,
  identity: Identity,
  bucket: NamedBucket,
  name: string,
): Promise<void> {
  const { engine } = context
  if (isOfVersion1(bucket))
    throw new HyperbyteError('invalid', 'a bucket cannot be renamed if its ID is DATABASE/POLICY')
  if (!may(identity, 'admin')) throw new HyperbyteError('forbidden', 'renaming a bucket needs an admin')
  logChangeByRoute(context, exchange, `rename bucket ${quoteName(bucket.name)} to ${quoteName(name)}`)
  await engine.applyMeta({
    kind: 'set-alias',
    database: bucket.database.name,
    retentionPolicy: bucket.policy.name,
    alias: { name, id: bucketIdOf(bucket), renamed: true },
  })
  // A deleted bucket leaves its database, which a restore or a backfill could not create beside the alias.
  // The alias already keeps new policies out of it, so no point can be dropped.
  const namesake = engine.catalog.database(name)
  if (namesake?.retentionPolicies.length === 0 && !namesake.continuousQueries?.length)
    await runChange(context, exchange, identity, { text: `DROP DATABASE ${quoteName(name)}`, database: name })
}
