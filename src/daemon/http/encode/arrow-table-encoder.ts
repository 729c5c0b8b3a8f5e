/** Encodes a table as a stream of Arrow's IPC format: first the schema, then record batches. Each piece is one message, as Flight needs. */

import {
  type Data,
  type DataType,
  DateDay,
  DurationNanosecond,
  Field,
  Float32,
  Int32,
  makeData,
  RecordBatch,
  RecordBatchStreamWriter,
  Schema,
  Struct,
  TimestampNanosecond,
} from 'apache-arrow'
import { type Column, sliceColumn } from '../../../engine/index.ts'
import { ARROW_TYPES, columnData, PieceSink } from './arrow-data.ts'
import { ARROW } from './encoder-of.ts'
import type { ResultEncoder } from './result-encoder.ts'
import type { TableChunk, TableEvent, TableField, TableType } from './table-events.ts'

/** Flight's clients for JavaScript, Go and C# refuse a message of more than 4 MiB. */
const BATCH_BYTES_MAX = 2_000_000
/** The bytes of UTF-8 that one unit of a string can take. */
const CHARACTER_BYTES_MAX = 3

export class ArrowTableEncoder implements ResultEncoder<TableEvent> {
  readonly contentType: string = ARROW
  readonly isFinished = false
  readonly #sink = new PieceSink()
  readonly #writer = new RecordBatchStreamWriter({ autoDestroy: false })
  #fields: readonly TableField[] = []
  #schema = new Schema()
  /** The schema waits for the first rows, so that a query that fails before them sends only its status. */
  #waiting: Buffer[] = [];

  *encode(event: TableEvent): Iterable<Buffer> {
    if (event.kind === 'schema') {
      this.#fields = event.fields
      this.#schema = new Schema(event.fields.map(arrowFieldOf))
      this.#writer.reset(this.#sink, this.#schema)
      this.#waiting = [this.#sink.take()]
      return
    }
    yield* this.#waiting.splice(0)
    for (let start = 0, end = 0; start < event.rowCount; start = end) {
      end = batchEndOf(event, start)
      const columns = event.columns.map((column) => sliceColumn(column, start, end))
      const children = this.#fields.map(({ type }) => takeData(type, columns, end - start))
      const data = makeData({ type: new Struct(this.#schema.fields), length: end - start, nullCount: 0, children })
      this.#writer.write(withSchema(new RecordBatch(this.#schema, data), this.#schema))
      yield this.#sink.take()
    }
  }

  *end(): Iterable<Buffer> {
    yield* this.#waiting.splice(0)
    this.#writer.finish()
    yield this.#sink.take()
  }
}

/** A RecordBatch merges the fields of its schema by their names, but a table may have a name twice. */
function withSchema(batch: RecordBatch, schema: Schema): RecordBatch {
  return Object.assign(batch, { schema })
}

function arrowFieldOf({ name, type, role }: TableField): Field {
  const stored = role === 'field' ? `field::${type.kind === 'unsigned' ? 'uinteger' : type.kind}` : role
  return new Field(
    name,
    arrowTypeOf(type),
    true,
    new Map(role && [['iox::column::type', `iox::column_type::${stored}`]]),
  )
}

function arrowTypeOf(type: TableType): DataType {
  switch (type.kind) {
    case 'time':
      return new TimestampNanosecond(type.zone)
    case 'selected':
      return new Struct([
        new Field('value', arrowTypeOf(type.value), true),
        new Field('time', new TimestampNanosecond(), true),
      ])
    case 'duration':
      return new DurationNanosecond()
    case 'date':
      return new DateDay()
    case 'float32':
      return new Float32()
    case 'int32':
      return new Int32()
    default:
      return ARROW_TYPES[type.kind]
  }
}

/** Takes the columns of one field from the start of the list. */
function takeData(type: TableType, columns: Column[], length: number): Data {
  const arrowType = arrowTypeOf(type)
  if (type.kind === 'selected') {
    const children = [takeData(type.value, columns, length), takeData({ kind: 'time' }, columns, length)]
    // A selector that has found no value has no time either, and is NULL.
    const { nullBitmap, nullCount } = children[1]
    return makeData({ type: arrowType as Struct, length, nullBitmap, nullCount, children })
  }
  const column = columns.shift()!
  const data = columnData(column, 0, length)
  const narrow = { float32: Float32Array, int32: Int32Array, date: Int32Array }[type.kind as string]
  if (narrow === undefined) return data.clone(arrowType)
  const values = new narrow(Array.from(column.values as ArrayLike<number | bigint>, Number))
  return makeData({
    type: arrowType as Int32,
    length,
    nullBitmap: data.nullBitmap,
    nullCount: data.nullCount,
    data: values,
  })
}

/** A batch has at least one row. */
function batchEndOf({ rowCount, columns }: TableChunk, start: number): number {
  const texts = columns.flatMap((column) => (column.type === 'string' ? [column.values] : []))
  let end = start
  for (let byteCount = 0; end < rowCount && byteCount < BATCH_BYTES_MAX; end++) {
    byteCount += 8 * columns.length
    for (const values of texts) byteCount += CHARACTER_BYTES_MAX * (values[end]?.length ?? 0)
  }
  return end
}
