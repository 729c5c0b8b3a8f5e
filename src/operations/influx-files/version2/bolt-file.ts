/**
 * Reads a file of bbolt, the B+ tree in which InfluxDB 2.x keeps its metadata. Numbers are little-endian.
 *
 *   page      | id u64 | flags u16 | count u16 | overflow u32 | elements ...
 *   meta      | magic u32 | version u32 | page size u32 | flags u32 | root | sequence | free list | page count | transaction | checksum |
 *   branch    | position u32 | key size u32 | child u64 |
 *   leaf      | flags u32 | position u32 | key size u32 | value size u32 |
 *
 * bbolt calls a nested tree a bucket; here it is a table. Only the two meta pages have checksums, so every offset is checked.
 */

const MAGIC = 0xed0cdaed
const VERSION = 2
/** The size of a page's header, of an element, and of the header of a table. */
const HEADER_BYTES = 16
const CHECKED_BYTES = 56
const [BRANCH, LEAF] = [1, 2]
const IS_TABLE = 1
const DEPTH_MAX = 32
const PAGE_SIZES = [4096, 512, 1024, 2048, 8192, 16_384, 32_768, 65_536]

/** Its message quotes nothing from the file, which has secrets. */
export class DamagedBolt extends Error {}

interface MetaPage {
  readonly pageBytes: number
  readonly root: number
  readonly pageCount: number
  readonly transaction: number
}

interface Entry {
  readonly key: Buffer
  readonly value: Buffer
  readonly isTable: boolean
}

export function isBolt(bytes: Buffer): boolean {
  return findMetaPage(bytes) !== undefined
}

/** The constructor and `table` throw `DamagedBolt`. */
export class BoltFile {
  readonly #bytes: Buffer
  readonly #pageBytes: number
  readonly #tables: ReadonlyMap<string, Buffer>

  constructor(bytes: Buffer) {
    const meta = findMetaPage(bytes)
    check(meta !== undefined, 'it has no valid meta page')
    check(meta.pageCount * meta.pageBytes <= bytes.length, 'it is cut')
    this.#bytes = bytes.subarray(0, meta.pageCount * meta.pageBytes)
    this.#pageBytes = meta.pageBytes
    const entries = this.#readTree(this.#page(meta.root))
    check(
      entries.every(({ isTable, value }) => isTable && value.length >= HEADER_BYTES),
      'its root has a plain value',
    )
    this.#tables = toMap(entries)
  }

  has(name: string): boolean {
    return this.#tables.has(name)
  }

  /** The values by key, in order. Empty if there is no such table. */
  table(name: string): ReadonlyMap<string, Buffer> {
    const header = this.#tables.get(name)
    if (header === undefined) return new Map()
    const root = readNumber(header, 0)
    // A small table has its only page inline.
    return toMap(this.#readTree(root === 0 ? header.subarray(HEADER_BYTES) : this.#page(root)))
  }

  #readTree(root: Buffer): Entry[] {
    const entries: Entry[] = []
    const seen = new Set<number>()
    const visit = (page: Buffer, depth: number): void => {
      check(depth < DEPTH_MAX && page.length >= HEADER_BYTES, 'a tree is broken')
      const [flags, count] = [page.readUInt16LE(8), page.readUInt16LE(10)]
      const elementsEnd = HEADER_BYTES * (1 + count)
      const isKnown = flags === LEAF || (flags === BRANCH && count > 0)
      check(isKnown && elementsEnd <= page.length, 'a page has a wrong header')
      // Keys and values follow the elements without gaps, which also proves the count and the sizes.
      let end = elementsEnd
      for (let at = HEADER_BYTES; at < elementsEnd; at += HEADER_BYTES) {
        const words = [0, 4, 8, 12].map((offset) => page.readUInt32LE(at + offset))
        const [position, keyBytes, valueBytes] = flags === LEAF ? words.slice(1) : [words[0], words[1], 0]
        const start = end
        end += keyBytes + valueBytes
        check(at + position === start && end <= page.length, 'an element has a wrong position or size')
        if (flags === LEAF) {
          const key = page.subarray(start, start + keyBytes)
          check(entries.length === 0 || entries.at(-1)!.key.compare(key) < 0, 'keys are out of order')
          entries.push({ key, value: page.subarray(start + keyBytes, end), isTable: words[0] === IS_TABLE })
        } else {
          const child = readNumber(page, at + 8)
          check(!seen.has(child), 'a page has two parents')
          seen.add(child)
          visit(this.#page(child), depth + 1)
        }
      }
    }
    visit(root, 0)
    return entries
  }

  #page(id: number): Buffer {
    const start = id * this.#pageBytes
    check(id > 1 && start < this.#bytes.length && readNumber(this.#bytes, start) === id, 'a page is missing')
    const end = start + (1 + this.#bytes.readUInt32LE(start + 12)) * this.#pageBytes
    check(end <= this.#bytes.length, 'a page reaches past the end')
    return this.#bytes.subarray(start, end)
  }
}

/** The valid one with the higher transaction. If the first is torn, the place of the second has to be guessed. */
function findMetaPage(bytes: Buffer): MetaPage | undefined {
  const first = readMetaPage(bytes, 0)
  const others = (first === null ? PAGE_SIZES : [first.pageBytes]).map((at) => readMetaPage(bytes, at))
  return [first, ...others].filter((meta) => meta !== null).sort((a, b) => b.transaction - a.transaction)[0]
}

function readMetaPage(bytes: Buffer, at: number): MetaPage | null {
  const meta = bytes.subarray(at + HEADER_BYTES)
  if (meta.length < CHECKED_BYTES + 8 || meta.readUInt32LE(0) !== MAGIC || meta.readUInt32LE(4) !== VERSION) return null
  const pageBytes = meta.readUInt32LE(8)
  if (fnv1a(meta.subarray(0, CHECKED_BYTES)) !== meta.readBigUInt64LE(CHECKED_BYTES) || !PAGE_SIZES.includes(pageBytes))
    return null
  return { pageBytes, root: readNumber(meta, 16), pageCount: readNumber(meta, 40), transaction: readNumber(meta, 48) }
}

export function fnv1a(bytes: Uint8Array): bigint {
  return bytes.reduce((hash, byte) => BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n), 0xcbf29ce484222325n)
}

function toMap(entries: readonly Entry[]): Map<string, Buffer> {
  return new Map(entries.map(({ key, value }) => [key.toString(), value]))
}

function readNumber(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at))
}

function check(isSound: boolean, reason: string): asserts isSound {
  if (!isSound) throw new DamagedBolt(reason)
}
