/**
 * Reads a text file with separated cells as blocks of rows below their headings. A file may hold several tables one
 * after the other, as the `influx` shell and InfluxDB 2 write them.
 */

import { openInput } from '../../open-input.js'
import {
  type Cell,
  type Heading,
  type RefuseLine,
  type RowBlock,
  rowsPerBlock,
  TableFault,
  type TableSource,
} from '../cell.js'
import { CsvCutter, type CsvDialect } from './csv-cutter.js'
import { findDialect } from './find-dialect.js'
import { findHeading, headingIn, isNameOf, namesOf, widthOf } from './find-heading.js'
import { type AnnotatedHeading, annotatedHeading, isAnnotation, knownRoles } from './known-headings.js'
import { decodeText, type EncodingName, findEncoding } from './text-encoding.js'

export interface CsvSourceOptions {
  readonly path: string
  /** '' = find it. */
  readonly encoding: EncodingName
  /** '' = find it. */
  readonly separator: string
  /** null = find the heading. */
  readonly headingLine: number | null
  readonly isTimeName: (name: string) => boolean
  /** Whether `hyperbyte export` wrote a file with these columns; its dialect is known. */
  readonly isExported: (names: readonly string[]) => boolean
  /** null = no limit from the user. */
  readonly rowsPerBlockMax: number | null
}

const EXPORT_DIALECT: CsvDialect = { separator: ',', areBlanksSkipped: false, isLiteral: true }

/** Enough for titles, and for rows of many columns. */
const SAMPLE_CHARS = 2 ** 18

/** Few rows at a time, so that their cells are garbage soon and cheap to collect. */
const CHARS_PER_CUT = 2 ** 16

export class CsvSource implements TableSource {
  readonly #options: CsvSourceOptions
  readonly #encoding: EncodingName
  readonly #dialect: CsvDialect
  /** Rows before this line are titles, or the heading. */
  readonly #firstLine: number
  readonly #heading: Heading
  /** Every cell has quotes, so `""` means no value. */
  readonly #isAllQuoted: boolean
  readonly isPointExpected: boolean
  readonly unnamed: readonly string[]

  private constructor(options: CsvSourceOptions, encoding: EncodingName, start: string, isWhole: boolean) {
    const { separator, headingLine, isTimeName, isExported } = options
    this.#options = options
    this.#encoding = encoding
    const exported = new CsvCutter(EXPORT_DIALECT, () => {}).push(start, isWhole)
    const exportedNames = (exported.rows[0] ?? []).map(String)
    if (isExported(exportedNames)) {
      this.#dialect = EXPORT_DIALECT
      this.#firstLine = exported.lines[1] ?? Number.POSITIVE_INFINITY
      this.#heading = headingOf(exportedNames)
      this.#isAllQuoted = false
      this.isPointExpected = true
      this.unnamed = []
      return
    }
    const { rows, lines, firstLine, ...dialect } = findDialect(start, isWhole, separator)
    this.#dialect = dialect
    this.isPointExpected = dialect.separator === ','
    if (rows.some(isAnnotation)) {
      // The first heading comes with the annotations.
      this.#firstLine = firstLine
      this.#heading = { names: [], roles: [], isTyped: false }
      this.#isAllQuoted = false
      this.unnamed = []
      return
    }
    if (headingLine === null && rows[0].some((cell) => /^#datatype\b/i.test(String(cell)))) {
      throw new TableFault('its annotation #datatype must be at the start of the line, in lower case')
    }
    const { index, names, unnamed } =
      headingLine === null ? findHeading(rows, isTimeName) : headingIn(rows, lines.indexOf(headingLine))
    this.unnamed = unnamed
    this.#firstLine = lines[index + 1] ?? Number.POSITIVE_INFINITY
    this.#heading = headingOf(names, rows.slice(index + 1))
    this.#isAllQuoted = areAllQuoted(start, dialect.separator)
  }

  static async open(options: CsvSourceOptions): Promise<CsvSource> {
    const { path } = options
    const encoding = options.encoding || (await findEncoding(openInput(path).pieces))
    let start = ''
    let isWhole = true
    for await (const text of decodeText(openInput(path).pieces, encoding)) {
      isWhole = start.length < SAMPLE_CHARS
      if (!isWhole) break
      start += text
    }
    return new CsvSource(options, encoding, start, isWhole)
  }

  close(): void {}

  /** Number of columns behind the last name, of which a row may have none. */
  get #unnamedLast(): number {
    const { names } = this.#heading
    const named = names.findLastIndex((name) => !this.unnamed.includes(name))
    return named === -1 ? 0 : names.length - 1 - named
  }

  async *read(refuse: RefuseLine): AsyncGenerator<RowBlock> {
    const { path, rowsPerBlockMax } = this.#options
    const refuseRow: RefuseLine = (line, text, reason) => line >= this.#firstLine && refuse(line, text, reason)
    const cutter = new CsvCutter(this.#dialect, refuseRow)
    const rules = {
      unnamedLast: this.#unnamedLast,
      isAllQuoted: this.#isAllQuoted,
      areEmptyCellsSeen: this.#dialect.separator !== ' ',
      rowsMax: rowsPerBlockMax,
    }
    const table = new TableRows(this.#heading, rules, refuse)
    for await (const { rows, lines, isLastOpen } of this.#cut(cutter, path)) {
      for (const [index, row] of rows.entries()) {
        if (lines[index] < this.#firstLine) continue
        const isOpen = isLastOpen && index === rows.length - 1
        const block = table.add(row, { line: lines[index], isOpen })
        if (block !== null) yield block
      }
    }
    const last = table.take()
    if (last !== null) yield last
  }

  async *#cut(cutter: CsvCutter, path: string) {
    for await (const text of decodeText(openInput(path).pieces, this.#encoding)) {
      for (let at = 0; at < text.length; at += CHARS_PER_CUT)
        yield cutter.push(text.slice(at, at + CHARS_PER_CUT), false)
    }
    yield cutter.push('', true)
  }
}

function headingOf(names: readonly string[], rows?: readonly (readonly Cell[])[]): Heading {
  return { names, roles: knownRoles(names, rows), isTyped: false }
}

function areAllQuoted(start: string, separator: string): boolean {
  const lines = start.split(/\r?\n|\r/, 4).filter((line) => line !== '')
  return lines.length > 1 && lines.every((line) => line.split(separator).every((cell) => /^\s*"|"\s*$/.test(cell)))
}

interface RowPlace {
  readonly line: number
  /** The row ends with the file, without a line end. */
  readonly isOpen: boolean
}

interface RowRules {
  /** Number of columns behind the last name, of which a row may have none. */
  readonly unnamedLast: number
  readonly isAllQuoted: boolean
  /** False when blanks separate the cells: a row with an empty cell looks like a row with fewer cells. */
  readonly areEmptyCellsSeen: boolean
  /** null = no limit from the user. */
  readonly rowsMax: number | null
}

/** Gathers rows into blocks. A new heading among the rows begins a new block. */
class TableRows {
  readonly #rules: RowRules
  readonly #refuse: RefuseLine
  #heading: Heading
  #annotations: (readonly Cell[])[] = []
  #annotated: AnnotatedHeading | null = null
  #rows: Cell[][] = []
  #lines: number[] = []

  constructor(heading: Heading, rules: RowRules, refuse: RefuseLine) {
    this.#heading = heading
    this.#rules = rules
    this.#refuse = refuse
  }

  /** Returns a block when this row completes it or belongs to the next one. */
  add(row: Cell[], place: RowPlace): RowBlock | null {
    if (isAnnotation(row)) {
      this.#annotations.push(row)
      return this.take()
    }
    if (this.#annotations.length > 0) {
      this.#annotated = annotatedHeading(this.#annotations, row)
      this.#heading = this.#annotated
      this.#annotations = []
      return null
    }
    if (this.#isHeading(row)) {
      const block = this.take()
      const names = namesOf(row)
      if (this.#annotated === null && names.join('\n') !== this.#heading.names.join('\n'))
        this.#heading = headingOf(names)
      return block
    }
    if (this.#fit(row, place)) {
      this.#rows.push(row)
      this.#lines.push(place.line)
    }
    return this.#rows.length >= rowsPerBlock(row.length, this.#rules.rowsMax) ? this.take() : null
  }

  take(): RowBlock | null {
    if (this.#rows.length === 0) return null
    const block = { heading: this.#heading, rows: this.#rows, lines: this.#lines }
    this.#rows = []
    this.#lines = []
    return block
  }

  /** Whether the row repeats the heading, or is another heading of InfluxDB. */
  #isHeading(row: readonly Cell[]): boolean {
    const { names } = this.#heading
    if (row[0] === 'name' && names[0] === 'name') return row[1] === 'time' || row[2] === 'time'
    return (
      row[0] === (names[0] === 'column0' ? null : names[0]) &&
      row.length >= names.length &&
      row.some((cell) => cell !== null) &&
      names.every((name, index) => isNameOf(row[index], name, index))
    )
  }

  /** Makes the row as long as the heading. False when the row is empty or refused. */
  #fit(row: Cell[], { line, isOpen }: RowPlace): boolean {
    const { names } = this.#heading
    const { isAllQuoted, unnamedLast, areEmptyCellsSeen } = this.#rules
    if (isAllQuoted) for (let at = 0; at < row.length; at++) if (row[at] === '') row[at] = null
    const filled = widthOf(row)
    if (filled === 0) return false
    const { defaults = [], constants = [] } = this.#annotated ?? {}
    const width = names.length - constants.length
    // A short row is fine, because spreadsheets leave out empty cells at the end. But at the end of a file it means
    // that the file was cut off.
    const isCutOff = isOpen && row.length < width - unnamedLast
    const isShifted = !areEmptyCellsSeen && filled < width
    if (filled > width || isCutOff || isShifted) {
      const reason = isCutOff
        ? 'the file ends within the row'
        : `${isShifted ? 'fewer' : 'more'} cells than the header has columns (${width})`
      this.#refuse(line, row.map((cell) => cell ?? '').join(' | '), reason)
      return false
    }
    row.length = Math.min(row.length, width)
    while (row.length < width) row.push(null)
    for (const [at, cell] of defaults.entries()) if (cell !== null && at < width) row[at] ??= cell
    row.push(...constants)
    return true
  }
}
