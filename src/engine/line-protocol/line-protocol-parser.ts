/**
 * Parses line protocol into columns, in slices, so that the caller can let other work run in between. Good lines become rows of
 * the batch. Bad lines become errors in InfluxDB's words. Points that may not be stored are counted, with a reason.
 *
 * The parser adds a series to the table as soon as a line names it, even if the batch is not stored in the end. Only stored
 * points make a series exist for queries and limits. upkeep/series-sweep.ts frees the others.
 */

import type { ParsedPoints, PointParser } from '../domain/points/parsed-points.js'
import type { MeasurementBuilder } from '../domain/points/point-batch-builder.js'
import { PointDrops } from '../domain/points/point-drops.js'
import { NANOSECONDS_PER, type Precision } from '../domain/points/precision.js'
import type { MemorySeriesTable } from '../metadata/series/memory-series-table.js'
import { HASH, skipBlanks } from './bytes.js'
import { decodeBytes } from './decode-bytes.js'
import { LineContext } from './line-context.js'
import { parseKnownLine } from './parse-known-line.js'
import { parseLine } from './parse-line.js'
import { scanLine } from './scan-line.js'
import { LineFault } from './scan-point.js'

/** Maximal text of errors for one body. It is more than any client shows, and small beside the largest body. */
const ERROR_TEXT_MAX = 1 << 20

export interface LineProtocolOptions {
  readonly table: MemorySeriesTable
  readonly precision: Precision
  /** For lines without a timestamp, truncated to the precision. */
  readonly nowNs: bigint
}

export class LineProtocolParser implements PointParser {
  readonly #context: LineContext
  readonly #drops = new PointDrops()
  readonly #errors: string[] = []
  #errorText = 0
  #faultyCount = 0
  #pos = 0

  constructor(body: Uint8Array, options: LineProtocolOptions) {
    const unitNs = NANOSECONDS_PER[options.precision]
    const bytes = Buffer.from(body.buffer, body.byteOffset, body.length)
    this.#context = new LineContext(bytes, options.table, unitNs, options.nowNs)
  }

  /** Parses about `byteCount` more bytes, in whole lines. Returns true at the end of the body. */
  parseSlice(byteCount: number): boolean {
    const { body, lastNewline } = this.#context
    const stop = Math.min(body.length, this.#pos + byteCount)
    let pos = this.#pos
    while (pos < stop) {
      const next = pos < lastNewline ? parseKnownLine(this.#context, pos) : -1
      pos = next >= 0 ? next : this.#parseExactly(pos)
    }
    this.#pos = pos
    return pos >= body.length
  }

  /**
   * Parses the next `byteCount` bytes, whose lines without a timestamp get `nowNs`. Returns the builders that have got their rows. Returns
   * null when a line is refused, or goes on behind these bytes.
   */
  parsePart(byteCount: number, nowNs: bigint): readonly MeasurementBuilder[] | null {
    const end = this.#pos + byteCount
    const builders = this.#context.beginPart(nowNs)
    this.parseSlice(byteCount)
    return this.#pos === end && this.#faultyCount + this.#drops.count === 0 ? builders : null
  }

  /** Call it once, at the end of the body. */
  finish(): ParsedPoints {
    const batch = this.#context.batch.finish()
    for (const { measurement, rowCount } of batch.measurements) {
      const shape = this.#context.shapes.get(measurement)
      if (shape !== undefined) shape.lastRowCount = rowCount
    }
    return {
      batch,
      errors: this.#errors,
      faultyCount: this.#faultyCount,
      droppedCount: this.#drops.count,
      dropReason: this.#drops.reason,
    }
  }

  /** Parses one line by all rules. Returns the start of the next line. */
  #parseExactly(lineStart: number): number {
    const { body } = this.#context
    const end = scanLine(body, lineStart)
    const start = skipBlanks(body, lineStart, end)
    if (start < end && body[start] !== HASH) {
      try {
        parseLine(this.#context, this.#drops, start, end)
      } catch (error) {
        if (!(error instanceof LineFault)) throw error
        this.#addError(start, end, error.reason)
      }
    }
    return end + 1
  }

  #addError(start: number, end: number, reason: string): void {
    this.#faultyCount++
    if (this.#errorText >= ERROR_TEXT_MAX) return
    const room = ERROR_TEXT_MAX - this.#errorText
    const line = decodeBytes(this.#context.body, start, Math.min(end, start + room))
    const text = `unable to parse '${line}${end - start > room ? '…' : ''}': ${reason.slice(0, ERROR_TEXT_MAX)}`
    this.#errorText += text.length
    this.#errors.push(text)
  }
}

/** Parses a whole body at once. */
export function parseLineProtocol(body: Uint8Array, options: LineProtocolOptions): ParsedPoints {
  const parser = new LineProtocolParser(body, options)
  parser.parseSlice(body.length)
  return parser.finish()
}
