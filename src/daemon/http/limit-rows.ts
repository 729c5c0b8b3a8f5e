/**
 * Applies `max-row-limit`: cuts an answer that is not chunked after this number of rows. The series that was cut gets
 * `partial`. Everything behind it, later statements included, is left out.
 */

import type { QueryEvent } from '../../engine/index.ts'
import { HyperbyteError } from '../../engine/index.ts'
import type { TableEvent } from './encode/table-events.ts'

export async function* limitRows(events: AsyncIterable<QueryEvent>, rowCountMax: number): AsyncIterable<QueryEvent> {
  let remainingCount = rowCountMax
  for await (const event of events) {
    if (event.kind === 'statement-end') {
      yield event
      continue
    }
    const { frames } = event
    let last = 0
    for (; last < frames.length && frames[last].rowCount < remainingCount; last++)
      remainingCount -= frames[last].rowCount
    if (last === frames.length) {
      yield event
      continue
    }
    const frame = frames[last]
    const isPartial = frame.rowCount > remainingCount || frame.isPartial
    yield { ...event, frames: [...frames.slice(0, last), { ...frame, rowCount: remainingCount, isPartial }] }
    yield { kind: 'statement-end', statementId: event.statementId, messages: [], error: null }
    return
  }
}

/** A table cannot say that it is cut, so `http.max-row-limit` is an error here. */
export async function* withinLimit(events: AsyncIterable<TableEvent>, rowCountMax: number): AsyncGenerator<TableEvent> {
  let rowCount = 0
  for await (const event of events) {
    if (event.kind === 'rows') rowCount += event.rowCount
    if (rowCountMax > 0 && rowCount > rowCountMax)
      throw new HyperbyteError(
        'invalid',
        `the answer has more than ${rowCountMax} rows (http.max-row-limit); add a LIMIT`,
      )
    yield event
  }
}
