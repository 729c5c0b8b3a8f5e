/** The metrics of the inputs, on `/metrics` only. Each has the labels `input` and `address`. */

import type { InputCounters } from '../inputs/input-counters.js'
import type { LabelledMetric } from './labelled-metrics.js'

export const INPUT_METRICS: Readonly<Record<string, LabelledMetric>> = {
  input_up: ofInput('1 when an enabled input listens, 0 when it stays off.', (input) => Number(input.isListening)),
  input_received_bytes_total: ofInput('Bytes received.', (input) => input.byteCount),
  input_received_points_total: ofInput(
    'Points received: stored, dropped, or waiting for their batch.',
    (input) => input.receivedCount,
  ),
  input_stored_points_total: ofInput('Points stored.', (input) => input.storedCount),
  input_dropped_points_total: {
    labels: ['input', 'address', 'reason'],
    text: 'Points dropped. A packet or request that cannot be read counts as one point.',
    read: ({ inputs }) =>
      inputs.flatMap(({ name, address, dropCounts }) =>
        Object.entries(dropCounts).map(([reason, count]) => [[name, address, reason], count] as const),
      ),
  },
  input_lost_datagrams_total: ofInput('Datagrams that Linux dropped because the receive buffer was full.', (input) =>
    input.lostDatagramCount(),
  ),
  input_connections_active: ofInput('Open TCP connections.', (input) => input.activeConnectionCount),
}

function ofInput(text: string, read: (input: InputCounters) => number): LabelledMetric {
  return {
    labels: ['input', 'address'],
    text,
    read: ({ inputs }) => inputs.map((input) => [[input.name, input.address], read(input)]),
  }
}
