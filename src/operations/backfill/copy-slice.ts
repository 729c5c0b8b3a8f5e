/** Copies one slice: reads it from the source, settles the types of its fields, and writes it to a sink. */

import type { Target } from '../../client/target.js'
import type { PointColumns } from '../../engine/index.js'
import { isValid } from '../../engine/index.js'
import type { RateLimiter } from '../rate-limiter.js'
import type { PlannedMeasurement } from './backfill-plan.js'
import { fromText, selectRowsText } from './influxql-text.js'
import { markUnsigned } from './mark-unsigned.js'
import { readByTags } from './read-by-tags.js'
import { fieldTypesOf, settleTypes, type TypeChoice } from './settle-types.js'
import type { Slice } from './work-list.js'

/** Takes the rows of one slice. */
export interface SliceSink {
  write(columns: PointColumns): Promise<void>
  /** Gets the values that the user's choice for conflicting types leaves out. */
  skip(columns: PointColumns): void
  /** Resolves when all rows are durable. */
  finish(): Promise<void>
  /** Ends the slice after a failure; it will be read again. */
  abandon(): Promise<void>
}

export type OpenSink = (slice: Slice) => SliceSink | Promise<SliceSink>

export interface CopyOptions {
  readonly source: Target
  readonly database: string
  readonly measurement: PlannedMeasurement
  readonly choice: TypeChoice
  /** Limits the values per second. */
  readonly limiter: RateLimiter | null
  readonly signal: AbortSignal
  readonly onRows: (rowCount: number, pointCount: number) => void
}

export interface CopyTally {
  readonly rowCount: number
  /** Field values. */
  readonly pointCount: number
}

/** A failure of the source, as opposed to one of the sink. */
export class SourceFailure extends Error {
  override readonly cause: Error

  constructor(cause: Error) {
    super(cause.message)
    this.cause = cause
  }
}

/**
 * Throws `SourceFailure` when the source fails, and the sink's own error when the sink fails. It reads from the source
 * before it opens the sink, because opening may wait for the target.
 */
export async function copySlice(slice: Slice, openSink: OpenSink, options: CopyOptions): Promise<CopyTally> {
  const { measurement, choice, limiter, signal, onRows } = options
  const fieldTypes = fieldTypesOf(measurement)
  let rowCount = 0
  let pointCount = 0
  let sink: SliceSink | null = null
  try {
    for await (const part of readSlice(slice, options)) {
      signal.throwIfAborted()
      sink ??= await openSink(slice)
      const points = countValues(part)
      await limiter?.take(points, signal)
      const { columns, skipped } = settleTypes(part, fieldTypes, choice)
      if (skipped !== null) sink.skip(skipped)
      await sink.write(columns)
      rowCount += part.rowCount
      pointCount += points
      onRows(part.rowCount, points)
    }
    sink ??= await openSink(slice)
    await sink.finish()
  } catch (error) {
    await sink?.abandon()
    throw error
  }
  return { rowCount, pointCount }
}

export async function* readSlice(
  slice: Slice,
  { source, database, measurement, signal }: Pick<CopyOptions, 'source' | 'database' | 'measurement' | 'signal'>,
): AsyncGenerator<PointColumns> {
  const fields = measurement.fields.map(({ name }) => name)
  const types = fieldTypesOf(measurement)
  const read = (tagCondition: string) => {
    const parts = { ...slice, fields, range: slice, tagCondition }
    const textOf = (selection: string) => `SELECT ${selection} ${fromText(parts)}`
    const rows = source.readColumns({ text: selectRowsText(parts), database, types, signal })
    return markUnsigned(rows, { source, database, types, textOf, signal })
  }
  try {
    yield* readByTags({ ...slice, source, database, tagKeys: measurement.tagKeys }, read)
  } catch (error) {
    if (signal.aborted) throw signal.reason
    throw new SourceFailure(error as Error)
  }
}

/** Number of values that are not null. */
export function countValues({ fields, rowCount }: PointColumns): number {
  let count = 0
  for (const { validity } of fields) {
    if (validity === null) count += rowCount
    else for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) count++
  }
  return count
}
