/** Reads and sets the aliases of policies, for which InfluxQL has no statement. */

import { ClientError } from '../../client/client-error.js'
import { ALIASES_PATH, type AliasDocument } from '../../client/documents/alias-documents.js'
import { HttpClient } from '../../client/http-client.js'
import type { Target } from '../../client/target.js'
import type { BucketAlias, Engine } from '../../engine/index.js'
import { isRefused } from '../retry.js'
import type { Refusal } from './carry-definitions.js'

export interface AliasedPolicy {
  readonly name: string
  readonly alias?: BucketAlias
}

/** By policy. InfluxDB and earlier versions have none. */
export async function readAliases(source: HttpClient, database: string): Promise<Map<string, BucketAlias>> {
  const document = await source.getJson(ALIASES_PATH).catch((error) => {
    if (!isRefused(error)) throw error
  })
  const { aliases = [] } = Object(document) as { aliases?: AliasDocument[] }
  const own = aliases.filter((each) => each.database === database)
  return new Map(
    own.map(({ name, id, renamed, retention_policy }) => [retention_policy, { name, id, ...(renamed && { renamed }) }]),
  )
}

/** Running it again changes nothing. `isConflict`: in the target, the name or the policy belongs to another bucket. */
export async function carryAliases(target: Target, database: string, policies: readonly AliasedPolicy[]) {
  const refusals: (Refusal & { readonly isConflict: boolean })[] = []
  for (const { name, alias } of policies) {
    if (alias === undefined) continue
    try {
      if (target instanceof HttpClient)
        await target.postJson(ALIASES_PATH, {
          search: { db: database, rp: name, name: alias.name, id: alias.id, ...(alias.renamed && { renamed: 'true' }) },
        })
      else
        await (target as Target & { engine: Engine }).engine.applyMeta({
          kind: 'set-alias',
          database,
          retentionPolicy: name,
          alias,
        })
    } catch (error) {
      if (!isRefused(error)) throw error
      const status = error instanceof ClientError ? error.status : null
      const reason = status === 404 ? 'the target needs HyperbyteDB 0.7.0 for it' : error.message
      const isConflict = status === 409 || ('code' in error && error.code === 'conflict')
      refusals.push({ subject: `bucket name ${alias.name}`, reason, isConflict })
    }
  }
  return refusals
}
