/**
 * Knows what all nodes must show in the end: it sees each record that reaches a disk and each change that is applied, and computes the
 * rest with the one rule of the cluster, see test/engine/written-values.ts. It also remembers what clients were told.
 */

import { GAVE_UP_FILES } from '../../src/cluster/adopt-buckets.js'
import type { NodeId } from '../../src/cluster/raft/messages.js'
import { type MetaCommand, rowsRemovedBy } from '../../src/engine/index.js'
import type { RowRemoval } from '../../src/engine/metadata/row-removals.js'
import { isForOtherNodes, readRecordHead } from '../../src/engine/wal/wal-record.js'
import { isRemoved, valuesByRule, valuesOf, type WrittenValue } from '../engine/written-values.js'
import { DISK_FULL } from './model-disk.js'
import { FILE_DAMAGED } from './model-storage.js'
import { BrokenRule } from './raft-judge.js'

interface StoredRecord {
  readonly origin: NodeId
  readonly sequence: bigint
  readonly values: readonly WrittenValue[]
}

/** A statement or write of a client, in virtual time. */
interface Answered {
  readonly begunMs: number
  readonly endedMs: number
}

export class DataJudge {
  /** Members that have only ever run the old version. */
  readonly neverUpgraded = new Set<NodeId>()
  /** Values of the writes that got a 503. */
  readonly #turnedAway = new Set<string>()
  readonly #records: StoredRecord[] = []
  /** So many of the first records may have lost values with a damaged file, unless a quorum has confirmed them. */
  #endangeredCount = 0
  readonly #changes = new Map<number, MetaCommand>()
  readonly #refused = new Set<number>()
  /** The last one of each node. */
  readonly #stamps = new Map<NodeId, bigint>()
  #fault: string | null = null
  /** Confirmed ones by their value: each write has another one. */
  readonly #writes = new Map<string, Answered>()
  /** Confirmed ones by the start of their range: each removal has another one. */
  readonly #deletes = new Map<bigint, Answered>()

  get confirmedCount(): number {
    return this.#writes.size
  }

  get stamps(): readonly bigint[] {
    return [...this.#stamps.values()]
  }

  sawFault(text: string): void {
    this.#fault ??= text
  }

  /** A node may only log the errors that the simulator has caused. */
  sawError(text: string): void {
    if (![DISK_FULL, FILE_DAMAGED, GAVE_UP_FILES].some((known) => text.includes(known))) this.sawFault(text)
  }

  checkFaults(): void {
    if (this.#fault !== null) throw new BrokenRule(this.#fault)
  }

  sequencesOf(node: NodeId): readonly bigint[] {
    return this.#records.filter(({ origin }) => origin === node).map(({ sequence }) => sequence)
  }

  /** Some node has begun to apply it. */
  get lastChange(): number {
    return Math.max(0, ...this.#changes.keys())
  }

  sawStored(origin: NodeId, bytes: Uint8Array): void {
    if (!isForOtherNodes(bytes)) return
    const { sequence, timeNs } = readRecordHead(bytes)
    const earlier = this.#stamps.get(origin) ?? 0n
    if (timeNs! <= earlier) this.#fault ??= `record ${sequence} of node ${origin} is not above the stamps before it`
    this.#stamps.set(origin, timeNs!)
    this.#records.push({ origin, sequence, values: [...valuesOf(bytes)] })
  }

  sawChange(command: MetaCommand, index: number): void {
    if (command.kind === 'raise-level' && this.neverUpgraded.size > 0) {
      this.sawFault(`the level rises before the upgrade of node ${[...this.neverUpgraded]}`)
    }
    if (!this.#refused.has(index)) this.#changes.set(index, command)
  }

  /** Every node refuses it, so nothing has changed. */
  sawRefused(index: number): void {
    this.#refused.add(index)
    this.#changes.delete(index)
  }

  get #removals(): readonly RowRemoval[] {
    return [...this.#changes].flatMap(([index, command]) => {
      const rows = rowsRemovedBy(command)
      return rows === null ? [] : { ...rows, index }
    })
  }

  sawConfirmed(value: string, answered: Answered): void {
    this.#writes.set(value, answered)
  }

  sawLastResort(): void {
    this.#endangeredCount = this.#records.length
  }

  sawTurnedAway(value: string): void {
    this.#turnedAway.add(value)
  }

  sawDeleted(startNs: bigint, answered: Answered): void {
    this.#deletes.set(startNs, answered)
  }

  /** `hasRecord`: whether some member has it. Throws when a confirmed write is lost. */
  expected(
    hasRecord: (origin: NodeId, sequence: bigint) => boolean,
    isShown: (value: WrittenValue) => boolean,
  ): ReadonlyMap<string, string> {
    this.checkFaults()
    const kept: WrittenValue[] = []
    for (const [i, { origin, sequence, values }] of this.#records.entries()) {
      const isKept = (each: WrittenValue): boolean =>
        i >= this.#endangeredCount || this.#writes.has(each.value) || isShown(each)
      if (hasRecord(origin, sequence)) kept.push(...values.filter(isKept))
      else if (values.some(({ value }) => this.#writes.has(value))) {
        throw new BrokenRule(`record ${sequence} of node ${origin} was confirmed and is lost`)
      }
    }
    const refused = kept.find(({ value }) => this.#turnedAway.has(value))
    if (refused !== undefined) throw new BrokenRule(`the value ${refused.value} was refused and is stored`)
    this.#checkOrder(kept)
    return valuesByRule(kept, this.#removals)
  }

  /** A removal that is over removes nothing that is written later. */
  #checkOrder(written: readonly WrittenValue[]): void {
    const removals = this.#removals
    // A node that learns of a removal too late writes the value again.
    for (const value of new Map(written.map((each) => [each.value, each])).values()) {
      const write = this.#writes.get(value.value)
      if (write === undefined) continue
      for (const removal of removals) {
        const statement = this.#deletes.get(removal.range.startNs)
        if (statement === undefined || !isRemoved(value, removal) || statement.endedMs >= write.begunMs) continue
        const ms = Math.ceil(write.begunMs - statement.endedMs)
        throw new BrokenRule(`the value ${value.value} was written ${ms} ms after delete ${removal.index}, and is gone`)
      }
    }
  }
}
