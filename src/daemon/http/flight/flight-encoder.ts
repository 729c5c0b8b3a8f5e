/** Encodes a table as the FlightData messages of `DoGet`. Each has one message of Arrow's IPC format. */

import { delimited } from '../../../client/codec/protobuf.ts'
import { ArrowTableEncoder } from '../encode/arrow-table-encoder.ts'
import type { TableEvent } from '../encode/table-events.ts'
import { encodeGrpcMessage, GRPC_TYPE } from './grpc-exchange.ts'

/** The numbers of FlightData's fields. */
const [DATA_HEADER, DATA_BODY] = [2, 1000]

export class FlightEncoder extends ArrowTableEncoder {
  override readonly contentType = GRPC_TYPE

  override *encode(event: TableEvent): Iterable<Buffer> {
    for (const message of super.encode(event)) yield flightDataOf(message)
  }

  /** Flight has no mark for the end of a stream, which is the last piece. */
  override end(): Iterable<Buffer> {
    return [...super.end()].slice(0, -1).map(flightDataOf)
  }
}

/** In a stream of IPC, a message is `| -1 i32 | header length i32 | header | body |`. */
function flightDataOf(message: Buffer): Buffer {
  const bodyStart = 8 + message.readInt32LE(4)
  const [header, body] = [message.subarray(8, bodyStart), message.subarray(bodyStart)]
  return encodeGrpcMessage([...delimited(DATA_HEADER, [header]), ...delimited(DATA_BODY, [body])])
}
