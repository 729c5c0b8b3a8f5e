/**
 * Turns Flux's annotated CSV into the pieces of a chunked answer to `/query`, so that every output format can print it.
 * A result becomes a statement, and a table with rows becomes a series: `_measurement` is its name, and the rest of the group key its tags.
 * The CSV has no way to tell an empty string from null, so both are null.
 */

import { NANOSECONDS_PER, type TimeUnit } from '../../engine/client.js'
import { ClientError } from '../client-error.js'
import type { AnswerSeries, AnswerValue, QueryAnswer } from '../query-answer.js'

/** The dialect to ask for. Without the annotation `default`, each row names its result. */
export const FLUX_DIALECT = { header: true, delimiter: ',', annotations: ['datatype', 'group'] }

const PIECE_ROWS = 10_000
/** The columns of a table follow those for annotations, `result` and `table`. */
const FIRST_COLUMN = 3

interface Column {
  readonly name: string
  readonly index: number
  readonly isKey: boolean
  readonly read: (text: string) => AnswerValue
}

interface OpenTable {
  readonly id: string
  readonly statement: number
  readonly heading: AnswerSeries
  readonly columns: readonly Column[]
  readonly values: AnswerValue[][]
}

/** `epoch` is that of `QueryCall`. An error table becomes the error of the last statement. */
export async function* parseFluxCsv(pieces: AsyncIterable<string>, epoch: string): AsyncGenerator<QueryAnswer> {
  const reader = new TableReader(epoch)
  let rest = ''
  for await (const piece of pieces) {
    const cut = cutRecords(rest + piece)
    rest = cut.rest
    for (const record of cut.records) reader.add(record)
    yield* reader.answers.splice(0)
  }
  if (rest !== '') throw notFlux(rest)
  reader.end()
  yield* reader.answers
}

/** Adds the warning to the first piece, as a message of its statement. `warningOf` is called once that piece has come; '' = none. */
export async function* withFluxWarning(
  answers: AsyncIterable<QueryAnswer>,
  warningOf: () => string,
): AsyncGenerator<QueryAnswer> {
  let isFirst = true
  for await (const answer of answers) {
    const text = isFirst ? warningOf() : ''
    isFirst = false
    yield text === '' ? answer : { results: [{ ...answer.results![0], messages: [{ level: 'warning', text }] }] }
  }
}

class TableReader {
  readonly answers: QueryAnswer[] = []
  readonly #epoch: string
  readonly #statements = new Map<string, number>()
  readonly #annotations = new Map<string, readonly string[]>()
  #columns: readonly Column[] | 'error' | null = null
  #table: OpenTable | null = null

  constructor(epoch: string) {
    this.#epoch = epoch
  }

  add(record: readonly string[]): void {
    if (record[0].startsWith('#') || (record.length === 1 && record[0] === '')) {
      this.#closeTable()
      this.#columns = null
      this.#annotations.set(record[0], record)
    } else if (this.#columns === null) this.#columns = this.#readHeader(record)
    else if (this.#columns !== 'error') this.#addRow(record, this.#columns)
    else this.answers.push({ results: [{ statement_id: Math.max(0, this.#statements.size - 1), error: record[1] }] })
  }

  end(): void {
    this.#closeTable()
    if (this.#statements.size === 0) this.answers.push({ results: [{ statement_id: 0 }] })
  }

  #readHeader(names: readonly string[]): Column[] | 'error' {
    if (names[1] === 'error') return 'error'
    const [types, group] = [this.#annotations.get('#datatype'), this.#annotations.get('#group')]
    if (types?.length !== names.length || group?.length !== names.length) throw notFlux(names.join())
    return names
      .map((name, index) => ({
        name,
        index,
        isKey: group[index] === 'true',
        read: readerOf(types[index], this.#epoch),
      }))
      .slice(FIRST_COLUMN)
  }

  #addRow(record: readonly string[], columns: readonly Column[]): void {
    if (record.length !== FIRST_COLUMN + columns.length) throw notFlux(record.join())
    if (this.#table?.id !== record[2]) this.#closeTable()
    this.#table ??= this.#openTable(record, columns)
    const table = this.#table
    if (table.values.length === PIECE_ROWS) this.#send(table, true)
    table.values.push(table.columns.map(({ index, read }) => (record[index] === '' ? null : read(record[index]))))
  }

  #openTable(record: readonly string[], all: readonly Column[]): OpenTable {
    const [, result, id] = record
    if (!this.#statements.has(result)) this.#statements.set(result, this.#statements.size)
    const key = all.filter(({ isKey }) => isKey)
    const columns = key.length === all.length ? all : all.filter(({ isKey }) => !isKey)
    const pairs = key.map(({ name, index }) => [name, record[index]])
    const { _measurement: name, ...tags } = Object.fromEntries(
      result === '_result' ? pairs : [['result', result], ...pairs],
    )
    const heading = {
      ...(name !== undefined && { name }),
      ...(Object.keys(tags).length > 0 && { tags }),
      columns: columns.map(({ name }) => name),
    }
    return { id, statement: this.#statements.get(result)!, heading, columns, values: [] }
  }

  #closeTable(): void {
    if (this.#table !== null) this.#send(this.#table, false)
    this.#table = null
  }

  #send({ statement, heading, values }: OpenTable, partial: boolean): void {
    const series = { ...heading, values: values.splice(0), ...(partial && { partial }) }
    this.answers.push({ results: [{ statement_id: statement, series: [series] }] })
  }
}

function readerOf(type: string, epoch: string): Column['read'] {
  if (type === 'boolean') return (text) => text === 'true'
  // JSON has no NaN and no infinity, so they stay strings.
  if (type === 'double') return (text) => (Number.isFinite(Number(text)) ? Number(text) : text)
  if (type === 'long' || type === 'unsignedLong') return exactInteger
  if (!type.startsWith('dateTime') || epoch === '') return (text) => text
  const unitNs = NANOSECONDS_PER[epoch as TimeUnit]
  return (text) => {
    const [seconds, fraction = ''] = text.slice(0, -1).split('.')
    return exactInteger((BigInt(Date.parse(`${seconds}Z`)) * 1_000_000n + BigInt(fraction.padEnd(9, '0'))) / unitNs)
  }
}

function exactInteger(value: string | bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : BigInt(value)
}

/** Returns the complete records. A line break ends one only after an even number of quotes. */
export function cutRecords(text: string): { records: string[][]; rest: string } {
  const records: string[][] = []
  let start = 0
  let isQuoted = false
  for (const { 0: mark, index } of text.matchAll(/"|\r?\n/g)) {
    if (mark === '"') isQuoted = !isQuoted
    else if (!isQuoted) {
      records.push(splitCells(text.slice(start, index)))
      start = index + mark.length
    }
  }
  return { records, rest: text.slice(start) }
}

/** Like InfluxDB, the server writes a line break within a string as CRLF. */
function splitCells(line: string): string[] {
  if (!line.includes('"')) return line.split(',')
  return Array.from(`,${line}`.matchAll(/,((?:"[^"]*")+|[^,]*)/g), ([, cell]) =>
    cell.startsWith('"') ? cell.slice(1, -1).replaceAll('""', '"').replaceAll('\r\n', '\n') : cell,
  )
}

function notFlux(text: string): ClientError {
  return new ClientError('unexpected', `the response is cut off, or is not annotated CSV: ${text.slice(0, 80)}`)
}
