/**
 * Encodes results as annotated CSV. A table gets an empty line and new headers if its columns differ from those of the table before, or
 * if one of the two is empty. An empty line ends each result. The caller must exhaust each iterable before its next call.
 */

import type { Chunk, FluxEvent, Schema, Table } from '../table.js'
import { formatCell } from '../tables/cells.js'
import { haveSameColumns } from '../tables/schemas.js'
import { formatShortTime } from '../time/calendar.js'
import { CsvWriter, fieldOf } from './csv-writer.js'
import { DATATYPES } from './datatypes.js'

export interface CsvDialect {
  readonly header: boolean
  readonly delimiter: string
  /** Of `datatype`, `group` and `default`. */
  readonly annotations: readonly string[]
}

type Headers = Readonly<Record<'datatype' | 'group' | 'default' | 'names', readonly string[]>>

export class CsvEncoder {
  readonly #dialect: CsvDialect
  readonly #writer: CsvWriter
  #result: string | null = null
  #table: Table | null = null
  #tableCount = 0
  /** The columns of the headers that more tables can use. */
  #openSchema: Schema | null = null
  /** The text before, between and after the columns outside the key. */
  #constants: Buffer[] = []
  #keyTexts: string[] = []
  /** The last text of each column, and its quoted form after the delimiter. */
  readonly #keyCells: { readonly keyText: string; readonly cell: string }[] = []

  constructor(dialect: CsvDialect) {
    this.#dialect = dialect
    this.#writer = new CsvWriter(dialect.delimiter)
  }

  /** Yields only full buffers, of about 64 KiB. */
  *encode(event: FluxEvent): Iterable<Buffer> {
    const writer = this.#writer
    if (event.kind === 'result') {
      this.#endResult()
      this.#result = event.name
      return
    }
    const { table, columns, rowCount } = event.chunk
    if (table !== this.#table) this.#startTable(event.chunk)
    const fields = columns
      .filter((column) => column !== null)
      .map((column, i) => fieldOf(column, this.#constants[i + 1]))
    let row = 0
    do {
      row = writer.rows(this.#constants[0], fields, row, rowCount)
      if (writer.isFull) yield writer.take()
    } while (row < rowCount)
  }

  /** Yields the rest, with a table for the error. `end` then has nothing to add. */
  *fail(message: string): Iterable<Buffer> {
    this.#endResult()
    this.#writeHeaders(
      { datatype: ['string', 'string'], group: ['true', 'true'], default: ['', ''], names: ['error', 'reference'] },
      true,
    )
    this.#writer.line(['', message, ''])
    yield this.#writer.take()
  }

  *end(): Iterable<Buffer> {
    this.#endResult()
    const rest = this.#writer.take()
    if (rest.length > 0) yield rest
  }

  #endResult(): void {
    if (this.#result !== null) this.#writer.line([])
    this.#result = this.#table = this.#openSchema = null
    this.#tableCount = 0
  }

  #startTable({ table, rowCount }: Chunk): void {
    const { schema, key } = table
    const isContinued = rowCount > 0 && this.#openSchema !== null && haveSameColumns(schema, this.#openSchema)
    const number = String(this.#tableCount++)
    const before = isContinued ? this.#table!.key : []
    this.#keyTexts = key.map((cell, i) => {
      if (cell === null) return ''
      if (Object.is(cell, before[i])) return this.#keyTexts[i]
      // A window starts where the one before has stopped.
      if (cell === before[i + 1] && schema[i].type === 'time' && schema[i + 1].type === 'time')
        return this.#keyTexts[i + 1]
      return schema[i].type === 'time' ? formatShortTime(cell as bigint) : formatCell(schema[i].type, cell)
    })
    if (!isContinued) {
      if (this.#table !== null) this.#writer.line([])
      this.#writeHeaders({
        datatype: ['string', 'long', ...schema.map(({ type }) => DATATYPES[type])],
        group: ['false', 'false', ...schema.map(({ isKey }) => String(isKey))],
        default: [this.#result!, ...[number, ...this.#keyTexts].map((text) => (rowCount === 0 ? text : ''))],
        names: ['result', 'table', ...schema.map(({ name }) => name)],
      })
    }
    this.#table = table
    this.#openSchema = rowCount === 0 ? null : schema
    this.#constants = this.#constantsOf(schema, number)
  }

  #constantsOf(schema: Schema, number: string): Buffer[] {
    const { delimiter, annotations } = this.#dialect
    const cell = (value: string) => delimiter + this.#writer.quote(value)
    const constants = []
    let text = cell(annotations.includes('default') ? '' : this.#result!) + cell(number)
    for (let i = 0; i < schema.length; i++) {
      const keyText = this.#keyTexts[i]
      if (this.#keyCells[i]?.keyText !== keyText) this.#keyCells[i] = { keyText, cell: cell(keyText) }
      text += this.#keyCells[i].cell
      if (schema[i].isKey) continue
      constants.push(Buffer.from(text))
      text = ''
    }
    return [...constants, Buffer.from(`${text}\r\n`)]
  }

  #writeHeaders(headers: Headers, hasNames = this.#dialect.header): void {
    for (const name of this.#dialect.annotations) {
      if (name === 'datatype' || name === 'group' || name === 'default')
        this.#writer.line([`#${name}`, ...headers[name]])
    }
    if (hasNames) this.#writer.line(['', ...headers.names])
  }
}
