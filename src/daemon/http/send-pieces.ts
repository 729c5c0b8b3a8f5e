/**
 * Sends the events of a query through an encoder to the client. A short answer is sent at once, with its length. A long
 * one is sent in pieces, as fast as the client reads, and other requests run in between. It is packed with gzip only
 * when the client asks for that.
 */

import type { Writable } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { createGzip, gzip, gzipSync, constants as zlibConstants } from 'node:zlib'
import { type FluxEvent, POOL_SHARES, type QueryEvent, type ResultReader } from '../../engine/index.js'
import { refusalOfStatement } from '../clients/refusal.js'
import type { SlowClients } from '../limits/slow-clients.js'
import { reuse } from './encode/byte-writer.js'
import type { ResultEncoder } from './encode/result-encoder.js'
import type { Exchange } from './exchange.js'
import { waitForClient } from './wait-for-client.js'

const pack = promisify<Buffer, { level: number }, Buffer>(gzip)

const NOTHING: Buffer = Buffer.alloc(0)

const GZIP = { level: zlibConstants.Z_BEST_SPEED }
/** Packing so much takes less time than a trip to the thread pool. */
const SYNC_BYTES_MAX = 16 * 1024

export interface Recipient {
  readonly exchange: Exchange
  readonly reader: ResultReader
  readonly slowClients: SlowClients
}

/** Resolves with the number of bytes before packing; rejects when the client has left. */
export async function sendPieces<Event extends { readonly kind: string }>(
  recipient: Recipient,
  encoder: ResultEncoder<Event>,
  first: IteratorResult<Event>,
  events: AsyncIterator<Event>,
): Promise<number> {
  const { exchange, reader } = recipient
  let sink: Sink | null = null
  let byteCount = 0
  for (let next = first; !next.done && !encoder.isFinished; next = await events.next()) {
    const event = next.value
    if (isStatementEnd(event) && event.error !== null) exchange.hasFailedStatement = true
    if (isStatementEnd(event) && event.errorCode !== undefined) {
      exchange.refusal = refusalOfStatement(event.errorCode, event.error ?? '')
    }
    reader.columns = columnsOf(event)
    for (const piece of encoder.encode(event)) {
      byteCount += piece.length
      sink ??= openSink(recipient, encoder.contentType)
      await sink.write(piece)
    }
  }
  // Keep the last piece: when it is the only one, the answer gets a length.
  let last = NOTHING
  for (const piece of encoder.end()) {
    byteCount += piece.length
    if (last.length > 0) {
      sink ??= openSink(recipient, encoder.contentType)
      await sink.write(last)
    }
    last = piece
  }
  if (sink === null) await sendWhole(exchange, encoder.contentType, last)
  else await sink.end(last)
  return byteCount
}

function isStatementEnd(event: { readonly kind: string }): event is Extract<QueryEvent, { kind: 'statement-end' }> {
  return event.kind === 'statement-end'
}

function columnsOf(event: { readonly kind: string }): ResultReader['columns'] {
  const known = event as QueryEvent | FluxEvent
  if (known.kind === 'frame') return known.frame.columns.map(({ column }) => column)
  return known.kind === 'chunk' ? known.chunk.columns : []
}

function isGzipWanted({ req }: Exchange): boolean {
  return (req.headers['accept-encoding'] ?? '').includes('gzip')
}

async function sendWhole(exchange: Exchange, contentType: string, body: Buffer): Promise<void> {
  if (!isGzipWanted(exchange)) {
    exchange.body(200, contentType, body)
    return
  }
  const packed = body.length <= SYNC_BYTES_MAX ? gzipSync(body, GZIP) : await POOL_SHARES.gzip(() => pack(body, GZIP))
  exchange.body(200, contentType, packed, 'Content-Encoding', 'gzip')
}

interface Sink {
  /** Resolves when the next piece may be written; rejects when the client has left. */
  write(piece: Buffer): Promise<void>
  /** Resolves when all bytes have been given to the connection. */
  end(last: Buffer): unknown
}

function openSink({ exchange, reader, slowClients }: Recipient, contentType: string): Sink {
  const { res } = exchange
  const headers = exchange.headers()
  headers.push('Content-Type', contentType)
  const isPacked = isGzipWanted(exchange)
  if (isPacked) headers.push('Content-Encoding', 'gzip')
  res.writeHead(200, headers)
  const { put, end } = isPacked ? packedOutput(res) : plainOutput(res)
  const write = async (piece: Buffer): Promise<void> => {
    if (!res.closed) await put(piece)
    reader.encodedBytes += piece.length
    await waitForClient(slowClients, res, reader)
    // For a fast reader `drain` comes at once, so other requests would not get a turn of the event loop.
    await nextTurn()
    if (res.closed) throw new Error('client went away')
  }
  return { write, end }
}

interface Output extends Pick<Sink, 'end'> {
  /** Never waits for the client. */
  put(piece: Buffer): unknown
}

function plainOutput(res: Writable): Output {
  return {
    put: (piece) => res.write(piece, (error) => error || reuse(piece)),
    end: (last) => (last.length > 0 ? res.end(last) : res.end()),
  }
}

/** It uses no pipe, whose backpressure would let a slow client keep a share of the thread pool. */
function packedOutput(res: Writable): Output {
  const packer = createGzip(GZIP)
  let settle: () => void = () => undefined
  packer.on('data', (bytes) => res.write(bytes))
  packer.on('end', () => res.end())
  packer.on('close', () => settle())
  res.once('close', () => packer.destroy())
  const packPiece = (piece: Buffer) =>
    new Promise<void>((resolve) => {
      settle = resolve
      packer.write(piece, (error) => {
        if (!error) reuse(piece)
        resolve()
      })
    })
  const end = (last: Buffer) =>
    new Promise<void>((resolve) => {
      settle = resolve
      if (packer.destroyed) resolve()
      else packer.end(last)
    })
  return { put: (piece) => POOL_SHARES.gzip(() => packPiece(piece)), end }
}
