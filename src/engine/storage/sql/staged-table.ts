/**
 * A memtable table inside DuckDB. It has the same rows, with the columns `_series`, `time`, `c0`, `c1`, …, in the order
 * of arrival, which is also the `rowid`. Rows are appended only when a query needs them, and only new ones.
 */

import type { Column } from '../../domain/columns/column.js'
import type { FieldType } from '../../domain/field-type.js'
import { RowList } from '../../domain/points/row-list.js'
import { type ColumnSlice, VECTOR_ROWS } from '../../duckdb/column-appender.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { SQL_TYPE } from '../../duckdb/sql-type.js'
import type { MemtableChunk, MemtableTable } from '../../memtable/memtable-table.js'
import type { SeriesTable } from '../../metadata/series/series-table.js'

export class StagedTable {
  /** The table's name in DuckDB. */
  readonly name: string
  readonly #duckdb: Duckdb
  readonly #rows: MemtableTable
  readonly #series: SeriesTable
  readonly #pause: () => Promise<void>
  #rowCount = 0
  #columnCount = -1
  #staging: Promise<void> = Promise.resolve()
  #isDropped = false

  constructor(name: string, duckdb: Duckdb, rows: MemtableTable, series: SeriesTable, pause: () => Promise<void>) {
    this.name = name
    this.#duckdb = duckdb
    this.#rows = rows
    this.#series = series
    this.#pause = pause
  }

  /** Resolves when the first `rowCount` rows are in DuckDB. Later rows may be there too. */
  stage(rowCount: number): Promise<void> {
    const staged = this.#staging.then(() => this.#stageRows(rowCount))
    this.#staging = staged.catch(() => {})
    return staged
  }

  async drop(): Promise<void> {
    this.#isDropped = true
    await this.#staging
    if (this.#columnCount >= 0) await this.#duckdb.dropTable(this.name)
    this.#columnCount = -1
  }

  async #stageRows(rowCount: number): Promise<void> {
    if (this.#rowCount >= rowCount || this.#isDropped) return
    // Both are read in one turn of the event loop. Later, writes may add fields that the rows up to here do not have.
    const target = this.#rows.rowCount
    const fieldTypes = this.#rows.fields.map(({ type }) => type)
    await this.#declareColumns(fieldTypes)
    const types = ['unsigned' as const, 'time' as const, ...fieldTypes]
    const ids = new BigUint64Array(VECTOR_ROWS)
    // `#rowCount` changes only when all rows are there, because a failed append leaves none.
    let row = this.#rowCount
    await this.#duckdb.append(this.name, types, this.#pause, async (appender) => {
      while (row < target) {
        const chunk = this.#rows.chunkOf(row)
        const start = row - chunk.firstRow
        const count = Math.min(VECTOR_ROWS, chunk.rowCount - start, target - row)
        for (let i = 0; i < count; i++) ids[i] = this.#series.idOf(chunk.series[start + i])
        await appender.append(vectorSlices(this.#rows, { chunk, start, count }, ids, fieldTypes), count)
        row += count
      }
    })
    this.#rowCount = target
  }

  async #declareColumns(types: readonly FieldType[]): Promise<void> {
    if (this.#columnCount < 0) {
      const columns = types.map((type, i) => `c${i} ${SQL_TYPE[type]}`)
      await this.#duckdb.run(
        `CREATE TABLE ${this.name} (${['_series UBIGINT', '"time" TIMESTAMP_NS', ...columns].join(', ')})`,
      )
      this.#columnCount = types.length
    }
    for (; this.#columnCount < types.length; this.#columnCount++) {
      const i = this.#columnCount
      await this.#duckdb.run(`ALTER TABLE ${this.name} ADD COLUMN c${i} ${SQL_TYPE[types[i]]}`)
    }
  }
}

function vectorSlices(
  { shapes }: MemtableTable,
  { chunk, start, count }: { chunk: MemtableChunk; start: number; count: number },
  ids: BigUint64Array,
  types: readonly FieldType[],
): ColumnSlice[] {
  const rows = new RowList(shapes)
  for (let row = start; row < start + count; row++) rows.add(chunk, row, chunk.shapeOfRow[row])
  const series: Column = { type: 'unsigned', values: ids, validity: null }
  const time: Column = { type: 'time', values: chunk.timestamps, validity: null }
  const fields = types.map((_, i) => ({ column: rows.read(i), start: 0 }))
  return [{ column: series, start: 0 }, { column: time, start }, ...fields]
}
