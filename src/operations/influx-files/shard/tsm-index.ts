/**
 * Streams the index of a TSM file.
 *
 *   file    | 16 D1 16 D1 | version u8 = 1 | block … | entry … | offset of the first entry u64 |
 *   entry   | key length u16 | key | type u8 | count u16 | count × (first time i64, last time i64, offset u64, size u32) |
 *
 * The index has no checksum. We check that keys and times ascend, and that the blocks follow each other without gaps.
 */

import type { FieldType } from '../../../engine/index.ts'
import type { OpenShardFile } from '../shard.ts'
import type { DamageLog } from './damage-log.ts'
import { TSM_TYPES } from './decode-block.ts'
import type { InclusiveRange } from './run.ts'
import { PART_BYTES_MAX, TsmFileReader } from './tsm-file-reader.ts'

const HEADER = Buffer.from([0x16, 0xd1, 0x16, 0xd1, 1])
const FOOTER_BYTES = 8
const PLACE_BYTES = 28

export interface IndexEntry {
  readonly key: string
  readonly type: FieldType
  readonly blocks: BlockList
}

/** The blocks of a key stay bytes: a key may have 65,535 of them in each file. */
export class BlockList {
  readonly count: number
  readonly #view: DataView

  constructor(bytes: Uint8Array) {
    this.count = bytes.length / PLACE_BYTES
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  span(block: number): InclusiveRange {
    const at = block * PLACE_BYTES
    return { firstNs: this.#view.getBigInt64(at), lastNs: this.#view.getBigInt64(at + 8) }
  }

  offset(block: number): number {
    return this.#view.getUint32(block * PLACE_BYTES + 16) * 2 ** 32 + this.#view.getUint32(block * PLACE_BYTES + 20)
  }

  size(block: number): number {
    return this.#view.getUint32(block * PLACE_BYTES + 24)
  }

  filter(isKept: (block: number) => boolean): BlockList {
    const kept: number[] = []
    for (let block = 0; block < this.count; block++) if (isKept(block)) kept.push(block)
    if (kept.length === this.count) return this
    const { buffer, byteOffset } = this.#view
    const places = kept.map((block) => new Uint8Array(buffer, byteOffset + block * PLACE_BYTES, PLACE_BYTES))
    return new BlockList(Buffer.concat(places))
  }
}

/** Where the blocks end and the index starts. Null for a file that is lost, which is reported. */
export function findIndex(file: OpenShardFile, damages: DamageLog): number | null {
  const reader = new TsmFileReader(file)
  const end = file.byteCount - FOOTER_BYTES
  if (end >= HEADER.length) {
    const offset = Number(reader.read(end, FOOTER_BYTES).readBigUInt64BE())
    const isTsm = reader.read(0, HEADER.length).equals(HEADER)
    if (isTsm && offset >= HEADER.length && offset < end) return offset
  }
  damages.add(file.path, 'the file is truncated or is not a TSM file, so all its points are lost')
  return null
}

/** The keys ascend strictly, whatever the damage. Otherwise an older value could come after a newer one. */
export function* readIndex(file: OpenShardFile, indexOffset: number, damages: DamageLog): Generator<IndexEntry> {
  const leaveOut = ({ key }: IndexEntry) => damages.add(file.path, 'a key is out of order in the index', key)
  let lastKey = ''
  let held: IndexEntry | null = null
  for (const entry of readEntries(file, indexOffset, damages)) {
    if (entry.key <= lastKey) leaveOut(entry)
    else if (held !== null && entry.key <= held.key) {
      // Either of the two may be the damaged one.
      leaveOut(held)
      leaveOut(entry)
      held = null
    } else {
      if (held !== null) yield held
      lastKey = held?.key ?? lastKey
      held = entry
    }
  }
  if (held !== null) yield held
}

function* readEntries(file: OpenShardFile, indexOffset: number, damages: DamageLog): Generator<IndexEntry> {
  const reader = new TsmFileReader(file)
  const end = file.byteCount - FOOTER_BYTES
  let pos = indexOffset
  // Where the next block should start. Null after a damaged entry.
  let expected: number | null = HEADER.length
  for (let entry = readEntry(reader, pos, end); entry !== null; entry = readEntry(reader, pos, end)) {
    const { key, type, listed } = entry
    let blocks = possibleBlocks(listed, indexOffset)
    // After a wrong length, all entries are noise.
    if (blocks.count === 0 && expected === null) break
    pos = entry.end
    const extent = extentOf(blocks)
    const isWhole = type !== undefined && blocks.count > 0 && blocks === listed
    if (!isWhole || (expected ?? extent.start) !== extent.start || extent.end - extent.start !== extent.byteCount) {
      damages.add(file.path, 'an entry of the index is damaged, so blocks may be lost', key)
      const next = readEntry(reader, pos, end)?.listed
      blocks = possibleBlocks(adjacentBlocks(listed, expected, next?.count ? next.offset(0) : indexOffset), indexOffset)
    }
    expected = isWhole ? extent.end : null
    if (type !== undefined && blocks.count > 0) yield { key, type, blocks }
  }
  if (pos < end || (expected ?? indexOffset) !== indexOffset) {
    damages.add(file.path, `the index is damaged at byte ${pos}, so all later keys are lost`)
  }
}

/** Null if no entry fits before `end`. */
function readEntry(reader: TsmFileReader, pos: number, end: number) {
  const listStart = pos + 2 + reader.read(pos, 2).readUInt16BE() + 3
  if (listStart > end) return null
  const head = reader.read(pos, listStart - pos)
  const listBytes = head.readUInt16BE(head.length - 2) * PLACE_BYTES
  if (listStart + listBytes > end) return null
  return {
    key: head.toString('latin1', 2, head.length - 3),
    type: TSM_TYPES.at(head[head.length - 3]),
    listed: new BlockList(reader.read(listStart, listBytes)),
    end: listStart + listBytes,
  }
}

/** Those that touch a neighbour. A wrong offset may point to an intact block of another key, with the same times. */
function adjacentBlocks(blocks: BlockList, start: number | null, end: number): BlockList {
  const endOf = (block: number) => (block < 0 ? start : blocks.offset(block) + blocks.size(block))
  const startOf = (block: number) => (block === blocks.count ? end : blocks.offset(block))
  return blocks.filter((block) => endOf(block - 1) === startOf(block) || endOf(block) === startOf(block + 1))
}

function possibleBlocks(blocks: BlockList, indexOffset: number): BlockList {
  let previousNs: bigint | null = null
  return blocks.filter((block) => {
    const { firstNs, lastNs } = blocks.span(block)
    const size = blocks.size(block)
    if (size <= 4 || size > PART_BYTES_MAX || blocks.offset(block) + size > indexOffset) return false
    if (firstNs > lastNs || (previousNs !== null && firstNs < previousNs)) return false
    previousNs = firstNs
    return true
  })
}

export function extentOf(blocks: BlockList): { start: number; end: number; byteCount: number } {
  const extent = { start: Number.MAX_SAFE_INTEGER, end: 0, byteCount: 0 }
  for (let block = 0; block < blocks.count; block++) {
    extent.start = Math.min(extent.start, blocks.offset(block))
    extent.end = Math.max(extent.end, blocks.offset(block) + blocks.size(block))
    extent.byteCount += blocks.size(block)
  }
  return extent
}
