/** Answers a query of an InfluxDB 3 client. The HTTP routes and Arrow Flight differ only in how they read it, and in their encoders. */

import { isObject, type Json, NumberText } from '../../../client/codec/parse-bind-params.ts'
import { HyperbyteError } from '../../../engine/index.ts'
import { type Identity, tagOf } from '../../auth/identity.ts'
import type { ResultEncoder } from '../encode/result-encoder.ts'
import type { TableEvent } from '../encode/table-events.ts'
import type { Exchange } from '../exchange.ts'
import { withinLimit } from '../limit-rows.ts'
import { sendEvents, withRequest } from '../send-events.ts'
import type { ServerContext } from '../server-context.ts'
import { findBucketNamed } from '../v2/bucket-parameter.ts'
import { influxqlTable } from './influxql-table.ts'

export interface TableQuery {
  readonly language: 'sql' | 'influxql'
  /** A database or a bucket. An InfluxQL statement can name its own. */
  readonly database: string
  readonly text: string
  readonly params: Json
}

/** Throws the faults of the request. */
export async function answerTable(
  { context, exchange, identity }: { context: ServerContext; exchange: Exchange; identity: Identity },
  { language, database, text, params }: TableQuery,
  encoder: ResultEncoder<TableEvent>,
): Promise<void> {
  exchange.database = database
  if (language === 'sql' && tagOf(identity) !== undefined)
    throw new HyperbyteError('forbidden', `the token ${exchange.user} has a tag, so it can query only in InfluxQL`)
  if (language === 'sql' && database === '') throw new HyperbyteError('invalid', 'the request names no database')
  const values = parametersOf(params)
  const place = await findPlace(context, database)
  const consistency = exchange.param('consistency').toLowerCase()
  const run = language === 'sql' ? (await import('./sql-table.ts')).sqlTable : influxqlTable
  await withRequest(context, exchange, { ...place, text, consistency }, async (common, cancellation) => {
    const events = withinLimit(run(context, identity, values, common), common.limits.maxRowLimit)
    const { reader } = common
    await sendEvents(context, exchange, {
      events,
      cancellation,
      reader,
      consistency,
      openEncoder: () => encoder,
      isEndFinal: true,
    })
  })
}

/** Resolves a name as `/api/v2/write` does, because the libraries write there. Throws `database-not-found`. */
export async function findPlace(
  { engine, settings }: ServerContext,
  name: string,
): Promise<{ database: string; retentionPolicy: string }> {
  if (name === '') return { database: '', retentionPolicy: '' }
  // This node may not know a new bucket yet.
  if (findBucketNamed(name, engine.catalog.meta).kind === 'refused') await settings.cluster?.learnNames()
  const bucket = findBucketNamed(name, engine.catalog.meta)
  if (bucket.kind === 'refused') throw new HyperbyteError('database-not-found', `database not found: ${name}`)
  return { database: bucket.database, retentionPolicy: bucket.retentionPolicy }
}

function parametersOf(params: Json): Map<string, Json> {
  const isPlain = (value: Json) => typeof value !== 'object' || value === null || value instanceof NumberText
  if (params === null) return new Map()
  if (isObject(params) && Object.values(params).every(isPlain)) return new Map(Object.entries(params))
  throw new HyperbyteError('invalid', 'params must be a JSON object of strings, numbers, booleans and nulls')
}

/** Returns '' for a key that is absent or null. Throws `invalid`. */
export function textIn(document: { readonly [key: string]: Json }, key: string): string {
  const value = document[key] ?? ''
  if (typeof value === 'string') return value
  throw new HyperbyteError('invalid', `${key} must be a string`)
}
