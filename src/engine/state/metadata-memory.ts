/**
 * Bounds the memory of all databases' metadata. When its estimate reaches the limit, clients can add no measurement, field or series.
 * Known ones still take points. A start, a replay, replication and a restore never come here.
 */

import { batchOf, type MeasurementBatch, type PointBatch } from '../domain/points/point-batch.js'
import { selectRows } from '../domain/points/select-rows.js'
import { ALL_TIME, intersects } from '../domain/time-range.js'
import type { CheckedBatch, WritePolicy } from '../metadata/check-batch.js'
import { ARRAY_BYTES, type Footprint, fieldBytes, measurementBytes, OBJECT_BYTES } from '../metadata/footprint.js'
import type { LimitCheck } from '../metadata/series/series-limits.js'
import type { EngineOptions } from '../ports/engine-options.js'
import type { DatabaseRuntime } from './database-runtime.js'

/** A backfill or a wrong clock adds shard groups without end. For known measurements, it may exceed the limit by this share. */
const HISTORY_SHARE = 1 / 4
/** Shard groups so close to the present always take known measurements. */
const PRESENT_NS = 86_400_000_000_000n
const GROUP_BYTES = OBJECT_BYTES.typeRun + OBJECT_BYTES.member

const WARNING_SHARE = 0.8
const WARNING_REPEAT_MS = 3_600_000

interface MemoryParts {
  readonly options: EngineOptions
  readonly runtimes: ReadonlyMap<string, DatabaseRuntime>
  fileCounts(): { readonly fileCount: number; readonly memberCount: number; readonly listBytes: number }
}

export interface MetadataUse {
  readonly byteCount: number
  readonly byteCountMax: number
  /** V8's heap leaves less room than `memory.limit`. */
  readonly isHeapBound: boolean
}

export interface GrowingWrite {
  readonly runtime: DatabaseRuntime
  readonly policy: WritePolicy
  readonly checked: CheckedBatch
  readonly nowNs: bigint
}

export class MetadataMemory {
  readonly #parts: MemoryParts
  #warnedAtMs = Number.NEGATIVE_INFINITY

  constructor(parts: MemoryParts) {
    this.#parts = parts
  }

  get use(): MetadataUse {
    const { metadataBytesMax = Infinity, metadataHeapBytesMax = Infinity } = this.#parts.options
    const { objectBytes, arrayBytes } = this.#estimate()
    const byteCountMax = Math.min(metadataBytesMax, metadataHeapBytesMax + arrayBytes)
    return { byteCount: objectBytes + arrayBytes, byteCountMax, isHeapBound: byteCountMax < metadataBytesMax }
  }

  /** Returns the rows whose new metadata fits; null when all do. */
  check(write: GrowingWrite): LimitCheck | null {
    if (this.#parts.options.metadataBytesMax === undefined) return null
    const addedBytesMax = growthBound(write)
    if (addedBytesMax === 0) return null
    const { use } = this
    this.#warnIfNear(use)
    if (use.byteCount + addedBytesMax <= use.byteCountMax) return null
    const { batch, refused } = admitRows(write, use)
    if (refused === null) return null
    const reason = `memory.limit exceeded: metadata takes ${mebibytes(use.byteCount)} of its ${mebibytes(use.byteCountMax)} MiB, which leaves no room for ${refused}; ${adviceFor(use)}`
    return { batch, refusals: [{ kind: 'series', rowCount: write.checked.batch.rowCount - batch.rowCount, reason }] }
  }

  #estimate(): Footprint {
    const { fileCount, memberCount, listBytes } = this.#parts.fileCounts()
    const sum = {
      objectBytes: fileCount * OBJECT_BYTES.file + memberCount * OBJECT_BYTES.member + listBytes,
      arrayBytes: 0,
    }
    for (const { seriesIndex, fieldTypes, limits } of this.#parts.runtimes.values()) {
      const { reserved } = limits
      sum.objectBytes += seriesIndex.footprint.objectBytes + fieldTypes.byteCount
      sum.objectBytes += reserved.measurements.size * OBJECT_BYTES.measurement
      sum.arrayBytes += seriesIndex.footprint.arrayBytes + reserved.series.size * ARRAY_BYTES.series
    }
    return sum
  }

  #warnIfNear(use: MetadataUse): void {
    const { log, monotonicMs } = this.#parts.options
    const { byteCount, byteCountMax } = use
    if (byteCount < WARNING_SHARE * byteCountMax || monotonicMs() - this.#warnedAtMs < WARNING_REPEAT_MS) return
    this.#warnedAtMs = monotonicMs()
    const fact = `metadata takes ${mebibytes(byteCount)} of the ${mebibytes(byteCountMax)} MiB that memory.limit leaves for it`
    log.warn(`${fact}; above that, new measurements, fields and series are refused`, {
      hint: `hyperbyte debug cardinality shows who writes the series; ${adviceFor(use)}`,
    })
  }
}

/** A quick upper bound of what `admitRows` counts. It is 0 for a write that adds nothing. */
function growthBound({ runtime, checked: { batch, newTypes } }: GrowingWrite): number {
  const { seriesIndex } = runtime
  let byteCount = newTypes.length * (GROUP_BYTES + OBJECT_BYTES.table)
  for (const fields of new Set(newTypes.map((scope) => scope.fields))) {
    for (const name of fields.keys()) byteCount += fieldBytes(name)
  }
  for (const { measurement, series, rowCount } of batch.measurements) {
    const before = byteCount
    for (let row = 0; row < rowCount; row++)
      if (!seriesIndex.has(series[row])) byteCount += seriesBytes(runtime, series[row])
    if (byteCount > before) byteCount += measurementBytes(measurement)
  }
  return byteCount
}

interface Room {
  freeBytes: number
  /** See `HISTORY_SHARE`. */
  readonly historyBytes: number
  /** What the first refused row would have added. */
  refused: string | null
}

function admitRows(
  write: GrowingWrite,
  { byteCount, byteCountMax }: MetadataUse,
): { batch: PointBatch; refused: string | null } {
  const room: Room = { freeBytes: byteCountMax - byteCount, historyBytes: HISTORY_SHARE * byteCountMax, refused: null }
  const parts = write.checked.batch.measurements.flatMap((part) => {
    const rows = Uint32Array.from({ length: part.rowCount }, (_, row) => row).filter(admissionOf(write, part, room))
    if (rows.length === part.rowCount) return part
    return rows.length === 0 ? [] : selectRows(part, rows)
  })
  return { batch: batchOf(parts), refused: room.refused }
}

/** Returns a test for the rows of one measurement. It takes the bytes of each admitted row from `room`. */
function admissionOf({ runtime, policy, nowNs }: GrowingWrite, part: MeasurementBatch, room: Room) {
  const {
    seriesIndex,
    fieldTypes,
    limits: { reserved },
  } = runtime
  const { measurement } = part
  const known = fieldTypes.typesIn(policy.name, measurement, ALL_TIME)
  const present = { startNs: nowNs - PRESENT_NS, endNs: nowNs + PRESENT_NS }
  const admitted = { series: new Set<number>(), fields: new Set<string>(), groups: new Set<bigint>() }
  const isIndexed = seriesIndex.seriesCount(measurement) > 0 || reserved.measurements.has(measurement)
  let firstRowBytes = (isIndexed ? 0 : measurementBytes(measurement)) + (known.size > 0 ? 0 : OBJECT_BYTES.table)
  return (row: number): boolean => {
    const series = part.series[row]
    const isNewSeries = ![seriesIndex, reserved.series, admitted.series].some((set) => set.has(series))
    const fields = part.shapes[part.shapeOfRow[row]].fields.filter(
      ({ name }) => !known.has(name) && !admitted.fields.has(name),
    )
    const nameBytes = fields.reduce(
      (sum, { name }) => sum + fieldBytes(name),
      firstRowBytes + (isNewSeries ? seriesBytes(runtime, series) : 0),
    )
    if (nameBytes > Math.max(0, room.freeBytes)) {
      room.refused ??= `a new ${firstRowBytes > 0 ? 'measurement' : isNewSeries ? 'series of' : 'field of'} "${measurement}"`
      return false
    }
    const group = policy.shardGroupAt(part.timestamps[row])
    const isNewGroup =
      !admitted.groups.has(group.startNs) &&
      !fieldTypes.shardGroup(policy.name, group.startNs)?.measurements.has(measurement)
    if (isNewGroup && room.freeBytes + room.historyBytes < 0 && !intersects(group, present)) {
      room.refused ??= `another past or future shard group of "${measurement}"`
      return false
    }
    room.freeBytes -= nameBytes + (isNewGroup ? GROUP_BYTES : 0)
    firstRowBytes = 0
    admitted.series.add(series)
    admitted.groups.add(group.startNs)
    for (const { name } of fields) admitted.fields.add(name)
    return true
  }
}

/** The tags take about as much as the key. */
function seriesBytes({ seriesTable }: DatabaseRuntime, ordinal: number): number {
  return ARRAY_BYTES.series + 2 * seriesTable.keyOf(ordinal).length
}

function adviceFor({ isHeapBound }: MetadataUse): string {
  const setting = isHeapBound
    ? "the limit of Node's heap with NODE_OPTIONS=--max-old-space-size=MEGABYTES"
    : 'memory.limit'
  return `drop data that you do not need, or raise ${setting}`
}

function mebibytes(byteCount: number): number {
  return Math.round(byteCount / 2 ** 20)
}
