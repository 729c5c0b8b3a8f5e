/**
 * Reads one side of a comparison in slices that the server can answer, one query at a time. A slice is at most a shard
 * group. It is halved when the server stops the query or runs out of time, and tried again later when the server is
 * unreachable. What was gathered from a slice counts only when the slice is complete.
 */

import { ClientError } from '../../client/client-error.js'
import type { Target } from '../../client/target.js'
import { quoteName } from '../../client/text/quote-influxql.js'
import { type PointColumns, rangeSetOf } from '../../engine/index.js'
import { type AnswerRow, ask } from '../ask.js'
import { SourceFailure } from '../backfill/copy-slice.js'
import { shardRanges } from '../backfill/discover-source.js'
import { selectSeriesText } from '../backfill/influxql-text.js'
import { SlicePatience } from '../backfill/slice-patience.js'
import { clipRanges, type TimeRange } from '../backfill/time-ranges.js'
import { type Slice, WorkList } from '../backfill/work-list.js'
import type { RateLimiter } from '../rate-limiter.js'
import { retryBusy } from '../retry-busy.js'
import type { Selection } from './select-fields.js'

/** A server usually reads so many rows in half a second, which is far from its limits. */
const SLICE_ROWS = 500_000

export interface SideReaderOptions {
  /** Limits the rows per second; null = no limit. */
  readonly limiter: RateLimiter | null
  readonly signal: AbortSignal
  readonly warn: (message: string) => void
  /** The name of the compared database on this side, when it differs; absent: the same. */
  readonly databaseAs?: string | null
}

export interface DiffTable {
  readonly database: string
  readonly policy: string
  readonly measurement: string
}

export interface TableReading {
  readonly table: DiffTable
  readonly selections: readonly Selection[]
  readonly ranges: readonly TimeRange[]
  /** Share of the ranges that has been read, 0 to 1, and the rows that came since the last call. */
  readonly onProgress: (fraction: number, rowCount: number) => void
}

/** Processes the rows of one slice; `keep` is called when the slice is complete. */
export interface Gathering {
  add(columns: PointColumns): void | Promise<void>
  keep(): void | Promise<void>
}

export class SideReader {
  readonly side: Target
  readonly #options: SideReaderOptions
  #groups: Promise<AnswerRow[] | null> | null = null

  constructor(side: Target, options: SideReaderOptions) {
    this.side = side
    this.#options = options
  }

  /** The name of a database on this side. */
  nameOf(database: string): string {
    return this.#options.databaseAs ?? database
  }

  /**
   * Runs a small statement without trying again. For the first request to a server: when it does not answer, the
   * address is wrong.
   */
  async askOnce(text: string): Promise<AnswerRow[]> {
    return await ask(this.side, text)
  }

  /** Runs a small statement; tries again while the server is busy. */
  async ask(text: string, database = ''): Promise<AnswerRow[]> {
    return await retryBusy(() => ask(this.side, text, database), this.#options.signal)
  }

  /** Spans of time in which the table may have rows. */
  async rangesOf(
    { database: name, policy, measurement }: DiffTable,
    selections: readonly Selection[],
    window: TimeRange,
  ): Promise<TimeRange[]> {
    const database = this.nameOf(name)
    const groups = await (this.#groups ??= this.#listShardGroups())
    if (groups !== null) return shardRanges(groups, { database, policy, window })
    const place = [database, policy, measurement].map(quoteName).join('.')
    const ranges: TimeRange[] = []
    for (const { text } of selections) {
      const edge = async (order: 'ASC' | 'DESC'): Promise<bigint | null> => {
        const [row] = await this.ask(`SELECT ${text} FROM ${place} ORDER BY time ${order} LIMIT 1`, database)
        return row === undefined ? null : BigInt(String(row.values['time']))
      }
      const [startNs, lastNs] = [await edge('ASC'), await edge('DESC')]
      if (startNs !== null && lastNs !== null) ranges.push({ startNs, endNs: lastNs + 1n })
    }
    return clipRanges(rangeSetOf(ranges), window)
  }

  /** Null when the user may not list them, because only admins may. */
  async #listShardGroups(): Promise<AnswerRow[] | null> {
    try {
      return await this.ask('SHOW SHARD GROUPS')
    } catch (error) {
      if (error instanceof ClientError && error.kind === 'denied') return null
      throw error
    }
  }

  /** Rejects with the signal's reason, or with a failure that retrying does not help. */
  async read({ table, selections, ranges, onProgress }: TableReading, begin: () => Gathering): Promise<void> {
    const { signal, warn, limiter } = this.#options
    const { policy: retentionPolicy, measurement } = table
    const work = new WorkList([{ retentionPolicy, measurement, ranges, done: [] }])
    const named = (message: string): void => warn(`${this.side.name}: ${message}`)
    const patience = new SlicePatience({ work, warn: named, signal })
    for (let slice = work.take(); slice !== null; slice = work.take()) {
      const gathering = begin()
      let rowCount = 0
      try {
        for await (const columns of this.#rowsOf(table, selections, slice)) {
          await gathering.add(columns)
          rowCount += columns.rowCount
        }
      } catch (error) {
        if (!(error instanceof SourceFailure) || signal.aborted) throw error
        await patience.afterFailure(slice, error.cause)
        continue
      }
      await gathering.keep()
      patience.afterSuccess()
      work.finish(slice, rowCount / SLICE_ROWS)
      onProgress(work.fractionDone, rowCount)
      // Wait between queries, not during one: the server would have to keep it open.
      await limiter?.take(rowCount, signal)
    }
  }

  async *#rowsOf(table: DiffTable, selections: readonly Selection[], slice: Slice): AsyncGenerator<PointColumns> {
    const { signal } = this.#options
    const database = this.nameOf(table.database)
    try {
      for (const { text, types } of selections) {
        const call = { text: selectSeriesText(text, { ...slice, range: slice }), database, types, signal }
        for await (const columns of this.side.readColumns(call)) {
          signal.throwIfAborted()
          yield columns
        }
      }
    } catch (error) {
      if (signal.aborted) throw signal.reason
      throw new SourceFailure(error as Error)
    }
  }
}
