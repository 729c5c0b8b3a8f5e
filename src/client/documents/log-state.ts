/** Translates the state of a WAL into the document of `GET /api/v1/log`, and back. */

import type { LogState } from '../../engine/index.js'

export type LogStateDocument = ReturnType<typeof printLogState>

export function printLogState({ instanceId, nodeId, runs, floor, lastSequence, timeNs }: LogState) {
  return {
    instance: instanceId,
    node: nodeId,
    runs: runs.map(({ id, after }) => ({ id, after: String(after) })),
    floor: String(floor),
    last_sequence: String(lastSequence),
    time_ns: String(timeNs),
  }
}

export function readLogState({ instance, node, runs, floor, last_sequence, time_ns }: LogStateDocument): LogState {
  return {
    instanceId: instance,
    nodeId: node,
    runs: runs.map(({ id, after }) => ({ id, after: BigInt(after) })),
    floor: BigInt(floor),
    lastSequence: BigInt(last_sequence),
    timeNs: BigInt(time_ns),
  }
}
