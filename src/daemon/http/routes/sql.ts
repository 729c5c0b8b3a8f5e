/**
 * `/sql`: one SQL statement. It is the body, the parameter `q`, or `query` in a JSON body. The rows are one series without a name,
 * in the formats of `/query`. An error before the first row refuses the request.
 */

import {
  HyperbyteError,
  type QueryEvent,
  type SqlEngine,
  SqlError,
  type SqlParameter,
  type SqlRequest,
} from '../../../engine/index.js'
import type { Identity } from '../../auth/authenticator.js'
import { sqlAuthorizerOf } from '../../auth/query-authorizer.js'
import { answerFormatOf } from '../answer-format.js'
import { checkFinite, frameOfChunk } from '../encode/frame-of-chunk.js'
import type { Exchange } from '../exchange.js'
import { isObject, type Json, NumberText, parseJson } from '../parse-bind-params.js'
import type { ServerContext } from '../server-context.js'
import { answerQuery } from './query.js'
import { type QueryParameters, readParameters } from './query-parameters.js'

export async function serveSql(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const { engine } = context
  const authorizer = sqlAuthorizerOf(identity, engine.catalog)
  const isJson = answerFormatOf(exchange.req.headers.accept) === 'application/json'
  await answerQuery(context, exchange, identity, readSqlParameters, ({ params }, common) =>
    eventsOf(engine.sql, { parameters: params, authorizer, ...common }, isJson),
  )
}

function readSqlParameters(exchange: Exchange, body: Uint8Array): QueryParameters<SqlParameter[]> {
  const text = Buffer.from(body.buffer, body.byteOffset, body.length).toString('utf8')
  // `curl -d` calls every body a form, so the body itself decides.
  const type = exchange.req.headers['content-type']?.toLowerCase() ?? ''
  const isForm = type.startsWith('multipart/') || (type.includes('urlencoded') && /^\w+=/.test(text))
  const parse = (params: string): SqlParameter[] => parametersOf(params === '' ? null : parseJson(params))
  const parameters = { ...readParameters(exchange, isForm ? body : new Uint8Array(0), parse), isAsync: false }
  if (isForm || text.trim() === '') return parameters
  if (!text.trimStart().startsWith('{')) return { ...parameters, text }
  const document = parseJson(text)
  if (!isObject(document) || typeof document['query'] !== 'string') {
    throw new HyperbyteError('invalid', 'a JSON body needs the statement as the string "query"')
  }
  return { ...parameters, text: document['query'], params: parametersOf(document['params'] ?? null) }
}

function parametersOf(values: Json): SqlParameter[] {
  if (values === null) return []
  const invalid = new HyperbyteError('invalid', 'params must be a JSON array of strings, numbers, booleans and nulls')
  if (!Array.isArray(values)) throw invalid
  return values.map((value): SqlParameter => {
    if (value === null || typeof value === 'string') return { type: null, text: value }
    if (typeof value === 'boolean') return { type: 'bool', text: String(value) }
    if (!(value instanceof NumberText)) throw invalid
    const { text } = value
    if (!/^-?\d+$/.test(text)) return { type: 'float8', text }
    return { type: text.length < 30 && BigInt.asIntN(64, BigInt(text)) === BigInt(text) ? 'int8' : 'numeric', text }
  })
}

async function* eventsOf(sql: SqlEngine, request: SqlRequest, isJson: boolean): AsyncGenerator<QueryEvent> {
  const result = await sql.run(request)
  let hasRows = false
  try {
    // A frame must say whether another follows.
    let chunk = await result.next()
    do {
      const following = chunk === null ? null : await result.next()
      const frame = frameOfChunk(result.columns, chunk, following !== null)
      if (isJson) checkFinite(frame)
      hasRows = true
      yield { kind: 'frame', statementId: 0, frame }
      chunk = following
    } while (chunk !== null)
    yield { kind: 'statement-end', statementId: 0, messages: result.warnings, error: null }
  } catch (error) {
    if (!hasRows || !(error instanceof SqlError) || error.code === 'internal') throw error
    yield { kind: 'statement-end', statementId: 0, messages: [], error: error.message, errorCode: error.code }
  } finally {
    await result.close()
  }
}
