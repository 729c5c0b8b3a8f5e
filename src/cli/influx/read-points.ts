/** Reads the inputs of `influx write` as lines of line protocol. The reader of `hyperbyte import` translates CSV. */

import { createWriteStream, mkdtempSync, rmSync, statSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { encodeLines } from '../../client/codec/encode-line-protocol.ts'
import { encodeRaw } from '../../client/codec/raw-text.ts'
import { LineSplitter } from '../../client/codec/split-lines.ts'
import { counted } from '../../client/text/format-number.ts'
import type { RefuseLine } from '../../operations/transfer/table/cell.ts'
import { log } from '../log/command-log.ts'
import { readFilePieces } from '../read-input.ts'
import { download } from './download.ts'
import { keepBadRows } from './errors-file.ts'
import { failure } from './failure.ts'

export interface WriteSources {
  /** `-` is stdin. */
  readonly files: readonly string[]
  readonly urls: readonly string[]
  readonly inline: string
  /** '' = the name of each file decides. */
  readonly format: string
  readonly precision: 'ns' | 'us' | 'ms' | 's'
  /** Lines before each input. */
  readonly headers: readonly string[]
  /** At the start of each input. */
  readonly skippedLineCount: number
  readonly skipsBadRows: boolean
  /** It gets the bad rows of CSV, which are then skipped. '' = none. */
  readonly errorsFile: string
  readonly isDebug: boolean
}

export interface LineChunk {
  readonly lines: readonly string[]
  readonly precision: string
}

type Pieces = AsyncIterable<string> | Iterable<string>

/** The import gives this name of the temporary file to rows without a measurement. */
const UNNAMED = 'hyperbyte-unnamed'
const SIGNALS = ['SIGINT', 'SIGTERM'] as const

export async function* readPoints(input: WriteSources): AsyncGenerator<LineChunk, void> {
  const read = (name: string, pieces: Pieces): AsyncGenerator<LineChunk> => {
    const isCsv = input.format ? input.format === 'csv' : /\.csv(\.gz)?$/i.test(name)
    return (isCsv ? readCsv : readLines)(withHeaders(pieces, input), input)
  }
  for (const file of input.files) yield* read(file, readFilePieces(file))
  for (const url of input.urls) {
    yield* withFolder(async function* (folder) {
      await download(url, ({ body }) => pipeline(body ?? [], createWriteStream(join(folder, 'download'))))
      yield* read(new URL(url).pathname, readFilePieces(join(folder, 'download')))
    })
  }
  if (input.inline) yield* read('', [input.inline])
}

async function* withHeaders(pieces: Pieces, { headers, skippedLineCount }: WriteSources): AsyncGenerator<string> {
  for (const header of headers) yield `${header}\n`
  let leftCount = skippedLineCount
  for await (let piece of pieces) {
    for (; leftCount > 0 && piece.includes('\n'); leftCount--) piece = piece.slice(piece.indexOf('\n') + 1)
    if (leftCount === 0) yield piece
  }
}

async function* readLines(pieces: AsyncIterable<string>, input: WriteSources): AsyncGenerator<LineChunk> {
  const { precision, skipsBadRows, skippedLineCount, headers } = input
  if (skipsBadRows) {
    const { skipBadLines } = await import('./skip-bad-lines.ts')
    pieces = skipBadLines(pieces, precision, 1 + skippedLineCount - headers.length)
  }
  const splitter = new LineSplitter()
  for await (const piece of pieces) yield { lines: splitter.push(piece), precision }
  yield { lines: splitter.finish(), precision }
}

/** The import reads a table more than once, so it needs a file. */
function readCsv(pieces: Pieces, input: WriteSources): AsyncGenerator<LineChunk> {
  return withFolder(async function* (folder) {
    const path = join(folder, `${UNNAMED}.csv`)
    await pipeline(Readable.from(pieces).map(encodeRaw), createWriteStream(path))
    // A query without results has written only a line break.
    if (statSync(path).size <= 2) return
    const { TableFault } = await import('../../operations/transfer/table/cell.ts')
    try {
      yield* translateCsv(path, folder, input)
    } catch (error) {
      if (!(error instanceof TableFault)) throw error
      throw failure(
        error.message.replace(`${path}: `, ''),
        'correct the annotations, or use hyperbyte import, which takes flags for this',
      )
    }
  })
}

async function* translateCsv(path: string, folder: string, input: WriteSources): AsyncGenerator<LineChunk> {
  const { openTables } = await import('../../operations/transfer/table/open-tables.ts')
  const { splitByType } = await import('../../operations/transfer/split-by-type.ts')
  const { wishesOf } = await import('../import/import-tables-command.ts')
  const { signal } = new AbortController()
  const influxWrite = { now: new Date().toISOString() }
  const wishes = {
    influxWrite,
    ...wishesOf({ 'timestamp-unit': input.precision, 'repeated-hour': 'order', 'hour-ending': false }, folder),
  }
  const [table] = await openTables([{ path, format: 'csv' }], wishes, null, signal)
  const errors = new Map<number, string>()
  const refuse = (text: string, isKept = false): void => {
    if (!input.skipsBadRows && !isKept) throw failure(text, '--skipRowOnError writes the other rows')
    log.problem(text)
  }
  const refuseLine: RefuseLine = (line, _, reason) => {
    if (input.errorsFile) errors.set(line, reason)
    refuse(`line ${line}: ${reason}`, errors.has(line))
  }
  try {
    if (table.measurements.includes(UNNAMED))
      throw failure('no measurement supplied', 'add --header "#constant measurement,NAME", or use hyperbyte import')
    for (const measurement of input.isDebug ? table.measurements : [])
      for (const { column, role } of table.describe(measurement)) log.problem(`${measurement}: ${column} is ${role}`)
    for await (const batch of table.read(signal, refuseLine)) {
      for (const part of splitByType(batch)) {
        const { lines, unspelledCount } = encodeLines(part)
        if (unspelledCount > 0)
          refuse(`${counted(unspelledCount, 'row has', 'rows have')} a name that line protocol cannot represent`)
        yield { lines, precision: 'ns' }
      }
    }
    for (const text of [...table.remarks, ...table.warnings]) log.problem(`WARN: ${text}`)
  } finally {
    table[Symbol.dispose]()
    if (errors.size > 0) await keepBadRows({ csv: path, path: input.errorsFile }, errors)
  }
}

/** Removes the temporary folder at the end, also after a signal. */
async function* withFolder(read: (folder: string) => AsyncGenerator<LineChunk>): AsyncGenerator<LineChunk> {
  const folder = mkdtempSync(join(tmpdir(), 'hyperbyte-write-'))
  const remove = () => rmSync(folder, { recursive: true, force: true })
  const stop = (signal: NodeJS.Signals) => process.exit(128 + constants.signals[signal])
  process.on('exit', remove)
  for (const signal of SIGNALS) process.on(signal, stop)
  try {
    yield* read(folder)
  } finally {
    for (const signal of SIGNALS) process.off(signal, stop)
    process.off('exit', remove)
    remove()
  }
}
