/**
 * Lists the names of rows in ClickHouse before the rows are inserted: each series and field, once for each shard group. A name may be
 * listed without rows, never the reverse. This node remembers what it has listed, until a renewal covers it.
 */

import { bytesText } from '../domain/collections/bytes-text.js'
import type { MeasurementBatch } from '../domain/points/point-batch.js'
import { distinctFields } from '../domain/points/shape-list.js'
import { intersects, type TimeRange } from '../domain/time-range.js'
import { epochOf } from '../metadata/clickhouse-state.js'
import type { RemovedRows } from '../metadata/removed-rows.js'
import { splitByGroup } from '../metadata/types-in-batch.js'
import type { Metadata } from '../state/engine-metadata.js'
import type { CheckedRows } from '../state/row-store.js'
import { type Name, type NameMirror, renewalsAfter } from './name-mirror.js'
import { encodeBlock, encodeStrings } from './native-format.js'
import type { Quorum } from './replicas.js'
import { FIRST_SHARD, fieldIdOf, TYPE_NUMBERS } from './schema.js'
import type { Servers } from './servers.js'
import { clampTime } from './sql-text.js'
import { plainInsert, type StoredMeta } from './stored-meta.js'

/** ClickHouse stores so many rows as one part, which appears at once. */
const LISTING_NAMES_MAX = 100_000
/** Other nodes might miss a listing that took longer; see `name-mirror.ts`. */
const LISTING_MS_MAX = 20_000
/** About 100 MB. Above it, shard groups that were not written for a minute are forgotten. */
const KEPT_COUNT_MAX = 2 ** 21
const IDLE_MS = 60_000

/** The names of one measurement in one shard group, which were listed with one quorum. */
interface Listed extends TimeRange {
  readonly database: string
  readonly measurement: string
  readonly series: Set<bigint>
  /** The type of each field, or of the last listed one of two. */
  readonly fields: Map<string, number>
  usedMs: number
}

type NewNames = Map<Listed, Map<bigint | string, Name>>

export class NameListing {
  readonly #state: Metadata
  readonly #servers: Servers
  readonly #meta: StoredMeta
  readonly #mirror: NameMirror
  readonly #listed = new Map<string, Listed>()
  #epoch = 0

  constructor(state: Metadata, servers: Servers, meta: StoredMeta, mirror: NameMirror) {
    this.#state = state
    this.#servers = servers
    this.#meta = meta
    this.#mirror = mirror
  }

  /** Resolves when the quorum of the rows has their names. Returns the epoch from which on they are safe from removal. */
  async list(writes: readonly CheckedRows[], quorum: Quorum): Promise<number> {
    const epoch = this.#followRenewals()
    const found: NewNames = new Map()
    for (const rows of writes) this.#findNew(rows, quorum, found)
    const names = [...found.values()].flatMap((each) => [...each.values()])
    if (names.length === 0) return epoch
    // Without the id of their policy, nobody could find the rows after a loss of all nodes.
    await this.#meta.save()
    for (let at = 0; at < names.length; at += LISTING_NAMES_MAX)
      await this.#insert(names.slice(at, at + LISTING_NAMES_MAX), epoch, quorum)
    // A renewal may have removed these sets from the map meanwhile. Then they count no more.
    for (const [{ series, fields }, each] of found) {
      for (const { type, id, name } of each.values()) type === 0 ? series.add(id) : fields.set(bytesText(name), type)
    }
    this.#mirror.takeOwn(names)
    return epoch
  }

  forgetIdle(): void {
    let count = 0
    for (const { series, fields } of this.#listed.values()) count += series.size + fields.size + 8
    if (count <= KEPT_COUNT_MAX) return
    const oldestMs = this.#state.options.monotonicMs() - IDLE_MS
    for (const [key, { usedMs }] of this.#listed) if (usedMs < oldestMs) this.#listed.delete(key)
  }

  #followRenewals(): number {
    const state = this.#state.meta.clickhouse!
    if (epochOf(state) === this.#epoch) return this.#epoch
    const begun = renewalsAfter(state, this.#epoch)?.filter(({ phase }) => phase === 'begin')
    for (const [key, listed] of this.#listed) {
      if (begun?.some(({ rows }) => covers(rows, listed)) ?? true) this.#listed.delete(key)
    }
    this.#epoch = epochOf(state)
    return this.#epoch
  }

  #findNew({ runtime, policy, batch }: CheckedRows, quorum: Quorum, found: NewNames): void {
    const { shardGroups, options } = this.#state
    const { name: database, seriesTable } = runtime
    const usedMs = options.monotonicMs()
    const groupAt = (timeNs: bigint): TimeRange => shardGroups.spanAt(database, policy, timeNs)
    for (const { group, part } of batch.measurements.flatMap((part) => splitByGroup(part, groupAt))) {
      const { measurement } = part
      const { startNs, endNs } = group
      const key = `${policy.id} ${startNs} ${quorum} ${measurement}`
      const listed = this.#listed.get(key) ?? {
        database,
        measurement,
        startNs,
        endNs,
        series: new Set(),
        fields: new Map(),
        usedMs,
      }
      this.#listed.set(key, listed)
      listed.usedMs = usedMs
      const add = (key: bigint | string, type: number, id: bigint, name: Uint8Array): void => {
        const names = found.get(listed) ?? new Map()
        found.set(listed, names.set(key, { policy: policy.id!, measurement, startNs, endNs, type, id, name }))
      }
      for (const { name, type } of distinctFields(part.shapes)) {
        if (listed.fields.get(name) === TYPE_NUMBERS[type]) continue
        add(TYPE_NUMBERS[type] + name, TYPE_NUMBERS[type], fieldIdOf(measurement, name), Buffer.from(name))
      }
      for (const ordinal of unlisted(part, listed.series, seriesTable)) {
        add(seriesTable.idOf(ordinal), 0, seriesTable.idOf(ordinal), seriesTable.keyOf(ordinal))
      }
    }
  }

  /** Each policy is a partition, and appears by itself. So each gets its own number of the listing. */
  async #insert(names: readonly Name[], epoch: number, quorum: Quorum): Promise<void> {
    const base = Buffer.from(this.#state.options.randomBytes(8)).readBigUint64LE()
    const listings = BigUint64Array.from(names, ({ policy }) => base ^ policy)
    const body = encodeBlock(names.length, [
      ['policy', 'UInt64', BigUint64Array.from(names, ({ policy }) => policy)],
      ['measurement', 'String', encodeStrings(names.map(({ measurement }) => measurement))],
      ['startNs', 'Int64', BigInt64Array.from(names, ({ startNs }) => clampTime(startNs))],
      ['endNs', 'Int64', BigInt64Array.from(names, ({ endNs }) => clampTime(endNs))],
      ['type', 'UInt8', Uint8Array.from(names, ({ type }) => type)],
      ['id', 'UInt64', BigUint64Array.from(names, ({ id }) => id)],
      ['name', 'String', encodeStrings(names.map(({ name }) => name))],
      ['version', 'UInt64', new BigUint64Array(names.length).fill(BigInt(2 * epoch + 1))],
      ['listing', 'UInt64', listings],
    ])
    const sql = `INSERT INTO ${this.#servers.tables.names} (policy, measurement, startNs, endNs, type, id, name, version, listing) FORMAT Native`
    const settings = { ...plainInsert(this.#servers), ...(quorum !== 0 && { insert_quorum: quorum }) }
    const statement = { sql, body, settings, timeoutMs: LISTING_MS_MAX }
    await this.#servers.use(FIRST_SHARD, (server) => server.run(statement))
  }
}

function unlisted(
  { series, rowCount }: MeasurementBatch,
  listed: ReadonlySet<bigint>,
  table: { idOf(ordinal: number): bigint },
): Set<number> {
  const ordinals = new Set<number>()
  for (let row = 0; row < rowCount; row++) if (!listed.has(table.idOf(series[row]))) ordinals.add(series[row])
  return ordinals
}

function covers({ database, measurement, range }: RemovedRows, listed: Listed): boolean {
  return (
    database === listed.database &&
    (measurement === '' || measurement === listed.measurement) &&
    intersects(range, listed)
  )
}
