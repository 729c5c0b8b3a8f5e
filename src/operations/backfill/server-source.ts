/** A running InfluxDB 1.x, InfluxDB 3 or HyperbyteDB as the source of a backfill. */

import { memoize } from 'es-toolkit/function'
import { type HttpClient, isInfluxdb3 } from '../../client/http-client.ts'
import { assert, eachAtOnce, type TimeRange } from '../../engine/client.ts'
import { type OpenBatch, type Slice, type SliceBatch, slicesOf } from '../copy/batch.ts'
import type { Extent } from '../copy/journal.ts'
import { type CountedRange, cutRange, joinSmall } from '../rows/cut-range.ts'
import { valueCountOf } from '../rows/keep-values.ts'
import type { Reading } from '../rows/read-rows.ts'
import type { ReadingOptions, SourceAddress } from './backfill-options.ts'
import { type BackfillPlan, plannedTable } from './backfill-plan.ts'
import type { BackfillSource, BatchCall, SourceBatch } from './backfill-source.ts'
import type { DiscoverOptions } from './discover-source.ts'
import { openInfluxdb3Reader } from './influxdb3/influxdb3-reader.ts'
import { type BackfillPlanOptions, planBackfill } from './plan-backfill.ts'
import { influxqlReader, type ServerReader } from './server-reader.ts'
import { settleTypes, tableOf } from './settle-types.ts'

/** A slice in one shard group, and the extents of the journal in it. */
export interface SliceToCut extends Slice {
  readonly extents: readonly Extent[]
}

export class ServerSource implements BackfillSource {
  readonly kind = 'server'
  readonly client: HttpClient
  readonly reader: ServerReader

  constructor(client: HttpClient, reader = influxqlReader(client)) {
    this.client = client
    this.reader = reader
  }

  static async open(client: HttpClient, { confirmAllFiles }: SourceAddress): Promise<ServerSource> {
    if (!isInfluxdb3(await client.ping())) return new ServerSource(client)
    assert(confirmAllFiles, 'InfluxDB 3 as the source comes with a way to ask the user')
    // The user may restart the server before answering, so the reader notes its process afterwards.
    await confirmAllFiles(client.name)
    return new ServerSource(client, await openInfluxdb3Reader(client))
  }

  listDatabases(): Promise<string[]> {
    return this.reader.listDatabases()
  }

  plan(options: BackfillPlanOptions): Promise<BackfillPlan> {
    return planBackfill(this.client, options, this.reader)
  }

  discover(options: DiscoverOptions): Promise<BackfillPlan> {
    return this.reader.discover(options)
  }

  /** Counts the slices, and cuts them into batches of at most `slicePointCount` values. It never cuts through an extent. */
  async cutBatches(plan: BackfillPlan, slices: readonly SliceToCut[], options: ReadingOptions): Promise<SourceBatch[]> {
    const { slicePointCount, jobCount, guard, progress, signal } = options
    const batches: SourceBatch[][] = []
    let done = 0
    await eachAtOnce([...slices.entries()], jobCount, async ([index, { extents, ...slice }]) => {
      const pieces: CountedRange[][] = []
      for (const range of rangesAround(extents, slice, slicePointCount)) {
        await guard.pass(signal)
        pieces.push(await cutRange(this.readingOf(plan, { ...slice, ...range }, signal), slicePointCount, this.reader))
      }
      const table = { retentionPolicy: slice.retentionPolicy, measurements: [slice.measurement], version: '' }
      batches[index] = joinAcross(extents, pieces.flat()).map(({ valueCount: size, ...range }) => ({
        ...table,
        ...range,
        size,
      }))
      progress.update({ phase: 'count', done: ++done, total: slices.length, unit: 'slices', details: [] })
    })
    return batches.flat()
  }

  async openBatch(batch: SliceBatch & { readonly size?: number }, call: BatchCall): Promise<OpenBatch> {
    const { plan, choice, signal, warn, onRetry, onProgress } = call
    const readingOf = (slice: Slice) => this.readingOf(plan, slice, signal)
    const { reader } = this
    const { onLeftOut = (line, reason) => warn(`${line}: ${reason}`) } = call
    const onInfinite = memoize((line: string) => onLeftOut(line, 'the value is infinite'))
    async function* read(part: SliceBatch) {
      let valueCount = 0
      for (const reading of slicesOf(part).map(readingOf)) {
        for await (const columns of reader.readRows({
          ...reading,
          warn,
          onRetry,
          onInfinite,
          isCut: batch.size !== undefined,
        })) {
          yield settleTypes(columns, reading.types, choice)
          valueCount += valueCountOf(columns)
          if (batch.size) onProgress(valueCount / batch.size)
        }
      }
    }
    return { read, version: () => '', [Symbol.dispose]() {} }
  }

  readingOf(plan: BackfillPlan, slice: Slice, signal: AbortSignal): Reading {
    const range = { startNs: slice.startNs, endNs: slice.endNs }
    return { ...tableOf(this.client, plan.source.database, plannedTable(plan, slice)!), range, signal }
  }
}

/** Cuts a range before extents, so that a later run gets the batches of the first one, and needs no histogram for them. */
function rangesAround(extents: readonly Extent[], range: TimeRange, valueCountMax: number): TimeRange[] {
  const counted = extents.map(({ startNs, endNs, pointCount }) => ({ startNs, endNs, valueCount: pointCount }))
  const borders = joinSmall(counted, valueCountMax).map(({ startNs }) => startNs)
  return [range.startNs, ...borders.slice(1)].map((startNs, at) => ({ startNs, endNs: borders[at + 1] ?? range.endNs }))
}

/** Joins the neighbours whose border lies inside an extent. Both lists are ascending. */
function joinAcross(extents: readonly Extent[], pieces: readonly CountedRange[]): CountedRange[] {
  const joined: CountedRange[] = []
  let at = 0
  for (const piece of pieces) {
    while (at < extents.length && extents[at].endNs <= piece.startNs) at++
    const last = at < extents.length && extents[at].startNs < piece.startNs ? joined.pop() : undefined
    joined.push(last ? { ...last, endNs: piece.endNs, valueCount: last.valueCount + piece.valueCount } : piece)
  }
  return joined
}
