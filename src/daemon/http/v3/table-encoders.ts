/** The formats of InfluxDB 3's query routes. Each turns the rows of a table into text. */

import { csvQuoter } from '../../../engine/client.ts'
import { HyperbyteError } from '../../../engine/index.ts'
import { PIECE_BYTES } from '../encode/response-buffer.ts'
import type { ResultEncoder } from '../encode/result-encoder.ts'
import type { TableEvent, TableField } from '../encode/table-events.ts'
import { cellPrinters } from './print-cells.ts'

type Cells = readonly (string | null)[]

/** Prints one table. */
interface TablePrinter {
  printRow(cells: Cells, isFirst: boolean): string
  printEnd(hasRows: boolean): string
}

export interface PrintedFormat {
  readonly contentType: string
  readonly isJson: boolean
  readonly begin: (names: readonly string[]) => TablePrinter
}

/** The widths of the columns depend on all rows, so the whole table is held in memory. */
const PRETTY_CHARACTERS_MAX = 2 ** 24

const quoteCell = csvQuoter(/[",\r\n]/)

const JSON_ARRAY: PrintedFormat = {
  contentType: 'application/json',
  isJson: true,
  begin(names) {
    const print = objectPrinter(names)
    return {
      printRow: (cells, isFirst) => (isFirst ? '[' : ',') + print(cells),
      printEnd: (hasRows) => (hasRows ? ']' : '[]'),
    }
  },
}

const JSON_LINES: PrintedFormat = {
  contentType: 'application/jsonl',
  isJson: true,
  begin(names) {
    const print = objectPrinter(names)
    return { printRow: (cells) => `${print(cells)}\n`, printEnd: () => '' }
  },
}

const CSV: PrintedFormat = {
  contentType: 'text/csv',
  isJson: false,
  begin(names) {
    // An empty line would be no row.
    const print = (cells: Cells) => `${cells.map((text) => quoteCell(text ?? '')).join(',') || '""'}\n`
    return { printRow: (cells, isFirst) => (isFirst ? print(names) : '') + print(cells), printEnd: () => '' }
  },
}

const PRETTY: PrintedFormat = {
  contentType: 'text/plain; charset=utf-8',
  isJson: false,
  begin(names) {
    const rows: Cells[] = []
    const widths = names.map(({ length }) => length)
    const printRow = (cells: Cells): string => {
      for (const [at, text] of cells.entries()) widths[at] = Math.max(widths[at], text?.length ?? 0)
      if (rows.push(cells) * widths.reduce((sum, width) => sum + width + 3, 0) <= PRETTY_CHARACTERS_MAX) return ''
      throw new HyperbyteError(
        'invalid',
        'the answer is too large for the format pretty; add a LIMIT, or use csv or jsonl',
      )
    }
    const printEnd = (hasRows: boolean): string => {
      if (!hasRows) return '++\n++'
      const rule = `+${widths.map((width) => '-'.repeat(width + 2)).join('+')}+`
      const print = (cells: Cells) => `| ${cells.map((text, at) => (text ?? '').padEnd(widths[at])).join(' | ')} |`
      return [rule, print(names), rule, ...rows.map(print), rule].join('\n')
    }
    return { printRow, printEnd }
  },
}

const FORMATS = new Map(
  Object.entries({ json: JSON_ARRAY, jsonl: JSON_LINES, json_lines: JSON_LINES, csv: CSV, pretty: PRETTY }),
)

/** Without a name, the Accept header decides. Throws `invalid` and `unsupported`. */
export function tableFormatOf(name: string, accept = ''): PrintedFormat {
  if (name === 'parquet' || (name === '' && accept === 'application/vnd.apache.parquet'))
    throw new HyperbyteError('unsupported', 'this route has no format parquet; hyperbyte export writes Parquet files')
  const format =
    name === ''
      ? ([CSV, PRETTY].find(({ contentType }) => contentType.split(';')[0] === accept) ?? JSON_ARRAY)
      : FORMATS.get(name)
  if (format !== undefined) return format
  throw new HyperbyteError('invalid', `unknown format ${JSON.stringify(name)}; use ${[...FORMATS.keys()].join(', ')}`)
}

export class TableEncoder implements ResultEncoder<TableEvent> {
  readonly contentType: string
  readonly isFinished = false
  readonly #format: PrintedFormat
  #fields: readonly TableField[] = []
  #printer!: TablePrinter
  #hasRows = false
  #text = ''

  constructor(format: PrintedFormat) {
    this.#format = format
    this.contentType = format.contentType
  }

  *encode(event: TableEvent): Iterable<Buffer> {
    if (event.kind === 'schema') {
      this.#fields = event.fields
      this.#printer = this.#format.begin(event.fields.map(({ name }) => name))
      return
    }
    const printers = cellPrinters(this.#fields, event.columns, this.#format.isJson)
    for (let row = 0; row < event.rowCount; row++) {
      this.#text += this.#printer.printRow(
        printers.map((print) => print(row)),
        !this.#hasRows,
      )
      this.#hasRows = true
      if (this.#text.length < PIECE_BYTES) continue
      yield Buffer.from(this.#text)
      this.#text = ''
    }
  }

  *end(): Iterable<Buffer> {
    yield Buffer.from(this.#text + this.#printer.printEnd(this.#hasRows))
  }
}

/** A missing value has no key. */
function objectPrinter(names: readonly string[]): (cells: Cells) => string {
  const keys = names.map((name) => `${JSON.stringify(name)}:`)
  return (cells) => {
    let members = ''
    for (const [at, text] of cells.entries()) if (text !== null) members += `${members && ','}${keys[at]}${text}`
    return `{${members}}`
  }
}
