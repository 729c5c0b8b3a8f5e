/** For `time_format=rfc3339`: turns the times of each frame into strings, for the formats that write times otherwise. */

import { type SeriesFrame, TIME_BYTES_MAX } from '../../../engine/index.js'
import type { ResultEncoder } from './result-encoder.js'
import { timeTextOf } from './time-text-of.js'

export function withTextTimes(inner: ResultEncoder): ResultEncoder {
  return {
    contentType: inner.contentType,
    isFinished: false,
    encode: (event) =>
      inner.encode(event.kind === 'statement-end' ? event : { ...event, frame: printTimes(event.frame) }),
    end: () => inner.end(),
  }
}

function printTimes(frame: SeriesFrame): SeriesFrame {
  const [first] = frame.columns
  if (first?.column.type !== 'time') return frame
  const time = timeTextOf(frame.timeZone)
  const bytes = Buffer.alloc(TIME_BYTES_MAX)
  const values = Array.from(first.column.values.subarray(0, frame.rowCount), (ns) =>
    bytes.toString('latin1', 0, time.write(bytes, 0, Number(BigInt.asUintN(32, ns)), Number(ns >> 32n))),
  )
  const column = { type: 'string', values, validity: first.column.validity } as const
  return { ...frame, columns: frame.columns.with(0, { name: first.name, column }) }
}
