/** Merges the indexes of a shard's TSM files and its WAL into one stream of fields, sorted by key. */

import { crc32 } from 'node:zlib'
import type { FieldType } from '../../../engine/index.ts'
import type { OpenShardFile, ShardFiles } from '../shard.ts'
import type { DamageLog } from './damage-log.ts'
import { decodeBlock } from './decode-block.ts'
import { type FieldsIndex, readFieldsIndex } from './fields-index.ts'
import { FIELD_SEPARATOR, isUtf8Key, parseSeries, separatorsOf, type TsmSeries, textOf } from './key-names.ts'
import { firstIndexWhere, type InclusiveRange, removeSpan, spanOf, type ValueRun } from './run.ts'
import type { FieldSource } from './source.ts'
import { readTombstones, type Tombstones } from './tombstones.ts'
import { unlessMalformed } from './tsm-byte-reader.ts'
import { TsmFileReader } from './tsm-file-reader.ts'
import { type BlockList, extentOf, findIndex, type IndexEntry, readIndex } from './tsm-index.ts'
import { WalValues } from './wal-values.ts'

/** One field of one series. A key with two types makes two. */
export interface SeriesField {
  readonly series: TsmSeries
  readonly name: string
  readonly type: FieldType
  /** By rank. Each has blocks. */
  readonly sources: readonly FieldSource[]
}

export interface ShardFields {
  /** Null for a key that is deleted or left out, so that the caller can pause between any two keys. */
  readonly fields: Iterable<SeriesField | null>
  /** The total size of all sources. */
  readonly byteCount: number
}

interface TsmContext {
  readonly path: string
  readonly rank: number
  readonly reader: TsmFileReader
  readonly tombstones: Tombstones
  readonly damages: DamageLog
}

/** Reads the tombstones and the WAL, in steps. The indexes are read while the caller takes fields. */
export function* openFields(files: ShardFiles, damages: DamageLog): Generator<void, ShardFields> {
  const streams: Iterator<FieldSource>[] = []
  let byteCount = 0
  for (const [rank, file] of files.tsmFiles.entries()) {
    const indexOffset = findIndex(file, damages)
    if (indexOffset === null) continue
    const tombstones = yield* readTombstones(file.tombstones, damages)
    const context = { path: file.path, rank, reader: new TsmFileReader(file), tombstones, damages }
    streams.push(tsmSources(context, readIndex(file, indexOffset, damages)))
    byteCount += indexOffset
    if (file.tombstones !== null) yield
  }
  const wal = new WalValues()
  yield* wal.replay(files.walSegments, damages)
  streams.push(wal.sources(files.tsmFiles.length))
  const fields = mergeStreams(streams, new KeySplitter(files.fieldsIndex, damages))
  return { fields, byteCount: byteCount + wal.byteCount }
}

function* tsmSources(file: TsmContext, entries: Iterable<IndexEntry>): Generator<FieldSource> {
  for (const entry of entries) yield new TsmSource(file, entry)
}

function* mergeStreams(
  streams: readonly Iterator<FieldSource>[],
  splitter: KeySplitter,
): Generator<SeriesField | null> {
  // The last head is the next one.
  const heads: { readonly source: FieldSource; readonly stream: Iterator<FieldSource> }[] = []
  const advance = (stream: Iterator<FieldSource>): void => {
    const source: FieldSource | undefined = stream.next().value
    if (source === undefined) return
    const at = firstIndexWhere(0, heads.length, (index) => isBefore(heads[index].source, source))
    heads.splice(at, 0, { source, stream })
  }
  streams.forEach(advance)
  while (heads.length > 0) {
    const { key } = heads.at(-1)!.source
    let rest: FieldSource[] = []
    while (heads.at(-1)?.source.key === key) {
      const { source, stream } = heads.pop()!
      if (source.blockCount > 0) rest.push(source)
      advance(stream)
    }
    const names = rest.length === 0 ? null : splitter.split(rest[0])
    if (names === null) yield null
    while (names !== null && rest.length > 0) {
      const { type } = rest[0]
      yield { series: names.series, name: names.name, type, sources: rest.filter((source) => source.type === type) }
      rest = rest.filter((source) => source.type !== type)
    }
  }
}

function isBefore(a: FieldSource, b: FieldSource): boolean {
  return a.key === b.key ? a.rank < b.rank : a.key < b.key
}

/** Splits the keys of a shard into series and field. It reports each visible key that is left out, or whose name changes. */
class KeySplitter {
  readonly #file: OpenShardFile | null
  readonly #damages: DamageLog
  /** By measurement. */
  readonly #spellings = new Map<string, string>()
  #fields: FieldsIndex | undefined
  #last: TsmSeries | null = null

  constructor(fieldsIndex: OpenShardFile | null, damages: DamageLog) {
    this.#file = fieldsIndex
    this.#damages = damages
  }

  /** Keys of one series that follow each other get the same object. */
  split(source: FieldSource): { series: TsmSeries; name: string } | null {
    const { key } = source
    const end = this.#findSeparator(source)
    if (end === null) return null
    const field = key.slice(end + FIELD_SEPARATOR.length)
    // InfluxDB 1.12 and 2.9 store this field, but no query returns it.
    if (field === 'time') return null
    const seriesKey = key.slice(0, end)
    const series = seriesKey === this.#last?.key ? this.#last : parseSeries(seriesKey)
    if (series === null) {
      const fault = isUtf8Key(seriesKey) ? 'is not valid line protocol' : 'is not UTF-8'
      return this.#report(source, `a series key ${fault}, so it is left out`)
    }
    if (series.spelling !== this.#last?.spelling) this.#checkSpelling(source, series)
    if (!isUtf8Key(field)) this.#report(source, 'a field name is not UTF-8, so U+FFFD replaces the invalid bytes')
    this.#last = series
    return { series, name: textOf(field) }
  }

  #findSeparator(source: FieldSource): number | null {
    const { key } = source
    const found = separatorsOf(key).filter((end) => end + FIELD_SEPARATOR.length < key.length)
    if (found.length <= 1) return found[0] ?? this.#report(source, 'a key has no field, so it is left out')
    const listed = found.filter((end) => this.#isListed(key, end))
    // When influxd starts with its index in memory, it splits such keys at the first separator, and lists these fields too.
    if (listed.length > 1)
      this.#report(source, 'a key has #!~# in a name, so the copy uses the shortest field that fields.idx has')
    return (
      listed.at(-1) ??
      this.#report(source, 'a key has #!~# in a name, and no fields.idx has its field, so it is left out')
    )
  }

  #isListed(key: string, end: number): boolean {
    this.#fields ??= readFieldsIndex(this.#file)
    const series = parseSeries(key.slice(0, end))
    const field = textOf(key.slice(end + FIELD_SEPARATOR.length))
    return series !== null && this.#fields.get(series.measurement)?.has(field) === true
  }

  /** influxd stores `a=b` and `a\=b` under different keys, but has one name for both. */
  #checkSpelling(source: FieldSource, { measurement, spelling }: TsmSeries): void {
    if (!/["=]/.test(measurement)) return
    const other = this.#spellings.get(measurement) ?? spelling
    if (other !== spelling) this.#report(source, `a measurement is also spelled ${other}, and the two are merged`)
    this.#spellings.set(measurement, spelling)
  }

  #report({ path, key }: FieldSource, reason: string): null {
    this.#damages.add(path, reason, key)
    return null
  }
}

/** The blocks of one key in one TSM file, without the values that the file's tombstones delete. */
class TsmSource implements FieldSource {
  readonly key: string
  readonly type: FieldType
  readonly path: string
  readonly rank: number
  readonly byteCount: number
  readonly blockCount: number
  readonly #file: TsmContext
  readonly #blocks: BlockList
  readonly #deletes: readonly InclusiveRange[]

  constructor(file: TsmContext, { key, type, blocks }: IndexEntry) {
    this.key = key
    this.type = type
    this.path = file.path
    this.rank = file.rank
    this.#file = file
    this.#deletes = (file.tombstones.size > 0 && file.tombstones.get(key)) || []
    this.#blocks = this.#deletes.length === 0 ? blocks : blocks.filter((block) => !this.#isDeleted(blocks.span(block)))
    this.byteCount = extentOf(blocks).byteCount
    this.blockCount = this.#blocks.count
  }

  span(block: number): InclusiveRange {
    return this.#blocks.span(block)
  }

  read(block: number): ValueRun | null {
    const bytes = this.#file.reader.read(this.#blocks.offset(block), this.#blocks.size(block))
    const content = bytes.subarray(4)
    if (crc32(content) !== bytes.readUInt32BE()) return this.#lose(block, 'a block has a wrong checksum')
    const run = unlessMalformed(() => decodeBlock(content, this.type))
    if (run === null) return this.#lose(block, `a block cannot be decoded as ${this.type}`)
    const found = spanOf(run.times)
    const { firstNs, lastNs } = this.span(block)
    if (found.firstNs !== firstNs || found.lastNs !== lastNs) {
      return this.#lose(block, 'a block has other times than the index says')
    }
    const deletes = this.#deletes.filter((span) => span.firstNs <= lastNs && firstNs <= span.lastNs)
    return deletes.length === 0 ? run : deletes.reduce(removeSpan, { times: run.times.slice(), values: run.values })
  }

  hasValues(): boolean {
    if (this.#deletes.length === 0) return true
    const blocks = Array.from({ length: this.blockCount }, (_, block) => block)
    const isKept = (timeNs: bigint) => !this.#isDeleted({ firstNs: timeNs, lastNs: timeNs })
    return (
      blocks.some((block) => isKept(this.span(block).firstNs) || isKept(this.span(block).lastNs)) ||
      blocks.some((block) => (this.read(block)?.times.length ?? 0) > 0)
    )
  }

  #isDeleted({ firstNs, lastNs }: InclusiveRange): boolean {
    return this.#deletes.some((deleted) => deleted.firstNs <= firstNs && lastNs <= deleted.lastNs)
  }

  #lose(block: number, reason: string): null {
    this.#file.damages.add(this.path, reason, this.key, this.span(block))
    return null
  }
}
