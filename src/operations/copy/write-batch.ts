/** The plain step of a copy: it writes all rows, and looks at nothing that the target has. */

import { ALL_TIME, type PointColumns } from '../../engine/client.ts'
import { filledRowCountOf, keepTimes, valueCountOf } from '../rows/keep-values.ts'
import type { SettledRows } from './batch.ts'

/** Takes the rows of one batch. */
export interface BatchSink {
  write(rows: SettledRows): Promise<void>
  /** Resolves when the target has all rows. */
  finish(): Promise<void>
  /** Ends the batch after a failure. */
  abandon(): Promise<void>
}

export class WriteTally {
  rowCount = 0
  /** Field values. */
  pointCount = 0
  expiredRowCount = 0

  add(columns: PointColumns): void {
    this.rowCount += filledRowCountOf(columns)
    this.pointCount += valueCountOf(columns)
  }
}

export interface WriteOptions {
  readonly sink: BatchSink
  readonly tally: WriteTally
  /** The oldest time that the target's policy accepts at this moment. Older rows are left out, and counted. Absent: it accepts all. */
  readonly keptSinceNs?: (() => bigint) | undefined
  /** Called when rows are left out for that reason. */
  readonly onExpired?: () => void
}

export async function writeBatch(rows: AsyncIterable<SettledRows>, options: WriteOptions): Promise<void> {
  const { sink, tally, keptSinceNs } = options
  try {
    for await (const { columns: all, skipped } of rows) {
      const columns = keptSinceNs ? keepTimes(all, { ...ALL_TIME, startNs: keptSinceNs() }) : all
      const expiredCount = columns === all ? 0 : filledRowCountOf(all) - filledRowCountOf(columns)
      tally.expiredRowCount += expiredCount
      if (expiredCount > 0) options.onExpired?.()
      await sink.write({ columns, skipped })
      tally.add(columns)
    }
    await sink.finish()
  } catch (error) {
    await sink.abandon()
    throw error
  }
}
