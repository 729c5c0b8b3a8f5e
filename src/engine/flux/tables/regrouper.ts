/**
 * Collects rows by their new group key, so that each key gets one table. Any later row can belong to any table, so the regrouper holds
 * all rows, and returns the tables at the end, sorted by key.
 *
 * Often the rows arrive table by table. If they have done so until memory runs short, the regrouper passes them on, and streams from then on.
 * It fails if a row then needs a table that has ended, or a new column.
 */

import type { MemoryShare } from '../../domain/work/memory-budget.js'
import { sortListInSteps } from '../../domain/work/sort-in-steps.js'
import { type Pieces, pieceRows } from '../../domain/work/steps.js'
import { ScriptError } from '../script-error.js'
import type { Cell, Chunk, Schema, Table, TableColumn } from '../table.js'
import { isYieldDue, type Memory } from '../work.js'
import { CellIndex, tupleId } from './cell-index.js'
import { cellAt, chunkBytes, chunkOf, conform, partitionRows, piecesOf, takeRows } from './chunks.js'
import {
  compareTuples,
  dataHeading,
  type Heading,
  indexOf,
  keyHeading,
  keyTuple,
  tableBytes,
  tableOf,
  unite,
} from './schemas.js'

interface Part {
  readonly chunk: Chunk
  /** Null for all rows. */
  readonly rows: readonly number[] | null
  /** The memory that is free once this part has been passed on. */
  readonly byteCount: number
}

interface Group {
  readonly tuple: readonly Cell[]
  table: Table
  lastSchema: Schema
  parts: Part[]
}

/** Shorter parts are copied together, because each chunk has a fixed cost in each later step. */
const PASSED_ROWS_MIN = 32

export class Regrouper {
  readonly #memory: Memory
  readonly #share: MemoryShare
  readonly #numbers: CellIndex
  readonly #groups: Group[] = []
  #state: 'in-order' | 'mixed' | 'streaming' = 'in-order'

  constructor(memory: Memory) {
    this.#memory = memory
    this.#share = memory.open()
    this.#numbers = new CellIndex(this.#share)
  }

  /** `isKey` chooses the columns of the new key. */
  *add(chunk: Chunk, isKey = (column: TableColumn) => column.isKey): Pieces<Chunk> {
    const { schema, key } = chunk.table
    const headings = schema.map((column, i) =>
      isKey(column) ? keyHeading(column.name, column.type, key[i]) : dataHeading(column.name, column.type),
    )
    const varying = [...schema.keys()].filter((index) => headings[index].isKey && !schema[index].isKey)
    const byteCount = chunkBytes(chunk) + tableBytes(chunk.table)
    if (varying.length === 0) return yield* this.#addPart(headings, { chunk, rows: null, byteCount })
    for (const rows of partitionRows(chunk, varying)) {
      for (const index of varying) headings[index] = { ...headings[index], value: cellAt(chunk, index, rows[0]) }
      yield* this.#addPart(headings, {
        chunk,
        rows,
        byteCount: 128 + rows.length * (8 + Math.ceil(byteCount / chunk.rowCount)),
      })
    }
  }

  *end(): Pieces<Chunk> {
    if (this.#state === 'streaming') return
    for (const group of yield* sortListInSteps(this.#groups, (a, b) => compareTuples(a.tuple, b.tuple)))
      yield* this.#drain(group)
  }

  *#addPart(headings: readonly Heading[], part: Part): Pieces<Chunk> {
    const group = this.#groupFor(headings, part.chunk.table.schema)
    this.#share.take(part.byteCount)
    group.parts.push(part)
    if (this.#state === 'streaming') yield* this.#drain(group)
    else if (this.#state === 'in-order' && this.#share.heldBytes > this.#memory.freeBytes) {
      this.#state = 'streaming'
      for (const held of this.#groups) yield* this.#drain(held)
    }
    yield null
  }

  #groupFor(headings: readonly Heading[], schema: Schema): Group {
    const tuple = keyTuple(headings)
    const number = this.#numbers.add(tupleId(tuple))
    if (number === this.#groups.length) {
      const table = tableOf([...headings])
      this.#share.take(256 + tableBytes(table))
      this.#groups.push({ tuple, table, lastSchema: schema, parts: [] })
    }
    const group = this.#groups[number]
    const table = schema === group.lastSchema ? group.table : unite(group.table, schema)
    if (number < this.#groups.length - 1 || table !== group.table) {
      if (this.#state === 'streaming') {
        throw new ScriptError(
          'merging the tables needs too much memory: query a shorter range, aggregate first, or raise memory.limit',
          null,
          'limit-exceeded',
        )
      }
      this.#state = 'mixed'
    }
    group.table = table
    group.lastSchema = schema
    return group
  }

  *#drain({ table, parts }: Group): Pieces<Chunk> {
    const names = table.schema.filter(({ isKey }) => !isKey).map(({ name }) => name)
    const isAlone = parts.length === 1
    const copied: Cell[][] = []
    parts.reverse()
    while (parts.length > 0) {
      const { chunk, rows, byteCount } = parts.pop()!
      const rowCount = rows?.length ?? chunk.rowCount
      this.#share.take(-byteCount)
      if (isAlone || rowCount >= PASSED_ROWS_MIN) {
        if (copied.length > 0) yield chunkOf(table, copied.splice(0))
        for (const piece of piecesOf(rows === null ? chunk : takeRows(chunk, rows), names.length))
          yield conform(piece, table)
        continue
      }
      const indexes = names.map((name) => indexOf(chunk.table, name))
      for (let i = 0; i < rowCount; i++)
        copied.push(indexes.map((index) => (index < 0 ? null : cellAt(chunk, index, rows?.[i] ?? i))))
      if (parts.length === 0 || copied.length >= pieceRows(names.length)) yield chunkOf(table, copied.splice(0))
      if (isYieldDue(parts.length)) yield null
    }
  }
}
