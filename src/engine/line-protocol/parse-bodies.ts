/** Parses the bodies of several small writes into one batch, and notes which rows came from which write. */

import type { PointBatch, WrittenRows } from '../domain/points/point-batch.js'
import type { MeasurementBuilder } from '../domain/points/point-batch-builder.js'
import type { Precision } from '../domain/points/precision.js'
import type { MemorySeriesTable } from '../metadata/series/memory-series-table.js'
import { NEWLINE } from './bytes.js'
import { LineProtocolParser } from './line-protocol-parser.js'

interface Body {
  readonly body: Uint8Array
  readonly nowNs: bigint
  readonly client?: string
}

/** The rows of one measurement that are assigned to their writers so far. */
interface Assigned {
  readonly builder: MeasurementBuilder
  readonly writers: WrittenRows[]
  rowCount: number
}

/** `rowCounts` has the rows of each body. Null when any line is refused, or when a measurement needs more than one batch. */
export function parseBodies(
  bodies: readonly Body[],
  table: MemorySeriesTable,
  precision: Precision,
): { readonly batch: PointBatch; readonly rowCounts: readonly number[] } | null {
  const parser = new LineProtocolParser(join(bodies), { table, precision, nowNs: 0n })
  const assigned = new Map<string, Assigned>()
  const rowCounts: number[] = []
  for (const { body, nowNs, client = '' } of bodies) {
    const builders = parser.parsePart(body.length + 1, nowNs)
    if (builders === null) return null
    let rowCount = 0
    for (const builder of builders) {
      let rows = assigned.get(builder.measurement)
      if (rows === undefined) assigned.set(builder.measurement, (rows = { builder, writers: [], rowCount: 0 }))
      if (rows.builder !== builder) return null
      if (rows.rowCount === builder.rowCount) continue
      rows.writers.push({ client, rowCount: builder.rowCount - rows.rowCount })
      rowCount += builder.rowCount - rows.rowCount
      rows.rowCount = builder.rowCount
    }
    rowCounts.push(rowCount)
  }
  const { measurements, rowCount } = parser.finish().batch
  const withWriters = measurements.map((part) => ({ writers: assigned.get(part.measurement)!.writers, ...part }))
  return { batch: { measurements: withWriters, rowCount }, rowCounts }
}

function join(bodies: readonly Body[]): Uint8Array {
  const joined = Buffer.allocUnsafe(bodies.reduce((sum, { body }) => sum + body.length + 1, 0))
  let end = 0
  for (const { body } of bodies) {
    joined.set(body, end)
    end += body.length
    joined[end++] = NEWLINE
  }
  return joined
}
