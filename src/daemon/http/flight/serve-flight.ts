/**
 * The two calls of Arrow Flight that the clients of InfluxDB 3 need. `DoGet` runs the query of a JSON ticket. `GetFlightInfo` takes a
 * statement of Flight SQL, and only returns it as such a ticket, so the server keeps nothing between the two.
 */

import { isObject, parseJson } from '../../../client/codec/parse-bind-params.ts'
import { delimited, partsOf } from '../../../client/codec/protobuf.ts'
import { HyperbyteError } from '../../../engine/index.ts'
import type { Identity } from '../../auth/identity.ts'
import type { Exchange } from '../exchange.ts'
import { QUERY_BYTES_MAX, readQueryBody } from '../read-query-body.ts'
import type { ServerContext } from '../server-context.ts'
import { answerTable, textIn } from '../v3/answer-table.ts'
import { FlightEncoder } from './flight-encoder.ts'
import { decodeGrpcMessage, encodeGrpcMessage, GRPC_TYPE, GrpcExchange } from './grpc-exchange.ts'

const STATEMENT_COMMAND = 'type.googleapis.com/arrow.flight.protocol.sql.CommandStatementQuery'
const DATABASE_HEADERS = ['database', 'bucket', 'bucket-name', 'iox-namespace-name']
/** The fields `total_records` and `total_bytes` of a FlightInfo, both -1 for unknown. */
const UNKNOWN_SIZES = Buffer.from(`20${'ff'.repeat(9)}0128${'ff'.repeat(9)}01`, 'hex')

export async function serveFlight(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const method = exchange.path.slice(exchange.path.lastIndexOf('/') + 1)
  if (!(exchange instanceof GrpcExchange))
    return exchange.error(
      400,
      'Arrow Flight needs HTTP/2 up to this server, and gRPC-Web is not supported; or use /api/v3/query_sql',
    )
  if (method !== 'DoGet' && method !== 'GetFlightInfo')
    return exchange.error(
      405,
      `this server supports only the Arrow Flight methods DoGet and GetFlightInfo, and not ${method}`,
    )
  const body = await readQueryBody(context, exchange, QUERY_BYTES_MAX)
  if (body === null) return
  const message = decodeGrpcMessage(body)
  if (method === 'GetFlightInfo') return describeFlight(exchange, message)
  const ticket = parseJson(bytesIn(message, 1).toString())
  if (!isObject(ticket)) throw new HyperbyteError('invalid', 'the ticket must be a JSON object')
  const language = textIn(ticket, 'query_type') || 'sql'
  if (language !== 'sql' && language !== 'influxql')
    throw new HyperbyteError('invalid', 'query_type must be sql or influxql')
  const database = textIn(ticket, 'database') || textIn(ticket, 'namespace_name')
  const query = { language, database, text: textIn(ticket, 'sql_query'), params: ticket['params'] ?? null } as const
  await answerTable({ context, exchange, identity }, query, new FlightEncoder())
}

/** The command of a descriptor is an `Any`, with the URL of its type and then its value. The answer has no schema, and one endpoint. */
function describeFlight(exchange: Exchange, descriptor: Buffer): void {
  const command = bytesIn(descriptor, 2)
  const type = bytesIn(command, 1).toString()
  if (type !== STATEMENT_COMMAND) {
    exchange.error(405, `this server supports only plain statements in Flight SQL, and not ${type.split('.').at(-1)}`)
    return
  }
  const database = DATABASE_HEADERS.map((name) => exchange.req.headers[name]).find(Boolean)
  if (typeof database !== 'string') throw new HyperbyteError('invalid', 'the header database must name the database')
  // Node reads each byte of a header as one character.
  exchange.database = Buffer.from(database, 'latin1').toString()
  const ticket = JSON.stringify({ database: exchange.database, sql_query: bytesIn(bytesIn(command, 2), 1).toString() })
  const endpoint = delimited(3, delimited(1, delimited(1, [Buffer.from(ticket)])))
  exchange.body(200, GRPC_TYPE, encodeGrpcMessage([...delimited(2, [descriptor]), ...endpoint, UNKNOWN_SIZES]))
}

/** A field with bytes, a string or a message. It is empty if the message lacks it. */
function bytesIn(message: Buffer, field: number): Buffer {
  return partsOf(message, field, 'the message is no valid protobuf').at(-1) ?? Buffer.alloc(0)
}
