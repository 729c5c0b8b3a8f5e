/**
 * Reads the structure of Flux's annotated CSV, for `csv.from` and for the clients. A block has annotations, a header and rows:
 *
 *   #datatype,string,long,double
 *   #group,false,false,false
 *   ,result,table,_value
 *   ,_result,0,1.5
 */

/** The records that begin with `#`, by their first cell. */
export type Annotations = ReadonlyMap<string, readonly string[]>

export interface CsvColumn {
  readonly name: string
  /** The place of its cell in a record. */
  readonly index: number
  readonly datatype: string
  readonly isKey: boolean
}

export type CsvItem =
  | { readonly kind: 'header' | 'row'; readonly cells: readonly string[] }
  | { readonly kind: 'error'; readonly message: string }
  /** An empty line or an annotation ends a block. */
  | { readonly kind: 'end' }

const CELL = /(?:"([^"]*(?:""[^"]*)*)"|([^",\r\n]*))(,|\r?\n)/y

/** The columns of a table follow those for annotations, `result` and `table`. */
const FIRST_COLUMN = 3

/** Reads a response, which comes in pieces. */
export class AnnotatedCsvReader {
  readonly annotations = new Map<string, readonly string[]>()
  /** The text after the last complete record. */
  rest = ''
  #header: readonly string[] | null = null
  #isInBlock = false

  /** Whether a response may end here. An empty line follows each result, and nothing follows an error. */
  get mayEnd(): boolean {
    return this.rest === '' && !this.#isInBlock
  }

  *read(piece: string): Generator<CsvItem> {
    const text = this.rest + piece
    let at = 0
    for (let record = recordAt(text, at); record !== null; record = recordAt(text, at)) {
      at = record.end
      const { cells } = record
      this.#isInBlock = cells.length > 0 && this.#header?.[1] !== 'error'
      if (cells.length === 0 || cells[0].startsWith('#')) {
        if (cells.length > 0) this.annotations.set(cells[0], cells)
        this.#header = null
        yield { kind: 'end' }
      } else if (this.#header === null) {
        this.#header = cells
        if (cells[1] !== 'error') yield { kind: 'header', cells }
      } else yield this.#header[1] === 'error' ? { kind: 'error', message: cells[1] } : { kind: 'row', cells }
    }
    this.rest = text.slice(at)
  }
}

/**
 * Returns the record that begins at `start`; an empty line has no cells. Returns null when the record has no line end, or has a
 * misplaced quote. InfluxDB writes a line break within a string as CRLF.
 */
export function recordAt(text: string, start: number): { cells: string[]; end: number } | null {
  const cells: string[] = []
  CELL.lastIndex = start
  for (let match = CELL.exec(text); match !== null; match = CELL.exec(text)) {
    const { 1: quoted, 2: plain, 3: separator } = match
    const isEmptyLine = separator !== ',' && plain === '' && cells.length === 0
    if (!isEmptyLine) cells.push(plain ?? quoted.replaceAll('""', '"').replaceAll('\r\n', '\n'))
    if (separator !== ',') return { cells, end: CELL.lastIndex }
  }
  return null
}

export function csvColumnsOf(header: readonly string[], annotations: Annotations): CsvColumn[] {
  const [datatypes, group] = [annotations.get('#datatype'), annotations.get('#group')]
  return header
    .map((name, index) => ({ name, index, datatype: datatypes?.[index] ?? '', isKey: group?.[index] === 'true' }))
    .slice(FIRST_COLUMN)
}
