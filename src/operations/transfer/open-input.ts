/** Reads a file or stdin as bytes, unpacks gzip, and counts how many bytes have been read. */

import { createReadStream, existsSync, fstatSync, statSync } from 'node:fs'
import type { Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { ClientError } from '../../client/client-error.js'
import { archiveOf } from './archive-of.js'
import { decodeText, encodingOfStart } from './table/sources/text-encoding.js'

export interface Input {
  readonly pieces: AsyncGenerator<Buffer>
  /** Size of the file on disk; null for a pipe. */
  readonly byteCount: number | null
  /** How many of these bytes have been read. */
  readonly readCount: () => number
}

/** The capacity of a pipe on Linux. */
const PIPE_BYTES = 2 ** 16
const PIECE_BYTES = 1 << 20
/** Enough for a byte order mark and for the magic number of gzip, and less than any point. */
const START_BYTES_MIN = 4

/** Whether the input can be read only once: stdin, a named pipe, or a process substitution such as `<(zcat dump.gz)`. */
export function isPipe(path: string): boolean {
  if (path === '-') return true
  if (!existsSync(path)) return false
  const facts = statSync(path)
  return !facts.isFile() && !facts.isDirectory()
}

/** Whether a pipe is empty after this piece, at the end of a line. The next line may take minutes. */
export function isDrainedBy(piece: Buffer | string): boolean {
  return piece.length < PIPE_BYTES && piece.includes('\n', piece.length - 1)
}

/** `-` is stdin, which may be gzip too. Fails with the file system's error, or says that the packed file is damaged. */
export function openInput(path: string): Input {
  // Node would read it as empty.
  if (path === '-' && fstatSync(0).isDirectory())
    throw new ClientError('rejected', 'stdin is a directory', { hint: 'redirect it from a file' })
  const byteCount = isPipe(path) ? null : statSync(path).size
  const source: Readable = path === '-' ? process.stdin : createReadStream(path, { highWaterMark: PIECE_BYTES })
  let readCount = 0
  const counted = count(source, (bytes) => {
    readCount += bytes
  })
  return {
    pieces: withoutMark(unpackIfGzip(withWholeStart(counted), path), path),
    byteCount,
    readCount: () => readCount,
  }
}

/** Like `openInput`, and converts UTF-16, which Windows PowerShell writes, to UTF-8. */
export function openUtf8Input(path: string): Input {
  const input = openInput(path)
  return { ...input, pieces: asUtf8(input.pieces) }
}

async function* asUtf8(pieces: AsyncGenerator<Buffer>): AsyncGenerator<Buffer> {
  const first = await pieces.next()
  if (first.done === true) return
  const all = (async function* () {
    yield first.value
    yield* pieces
  })()
  const encoding = encodingOfStart(first.value)
  if (encoding === 'utf-8') yield* all
  else for await (const text of decodeText(all, encoding)) yield Buffer.from(text)
}

const BYTE_ORDER_MARK = Buffer.of(0xef, 0xbb, 0xbf)

/** Removes the byte order mark that some editors write: it is no part of the first measurement's name. Refuses archives. */
async function* withoutMark(pieces: AsyncGenerator<Buffer>, path: string): AsyncGenerator<Buffer> {
  const first = await pieces.next()
  if (first.done === true) return
  const archive = archiveOf(first.value)
  if (archive !== null) throw new ClientError('rejected', `${path} is ${archive.what}`, { hint: archive.hint })
  const isMarked = first.value.subarray(0, 3).equals(BYTE_ORDER_MARK)
  yield isMarked ? first.value.subarray(3) : first.value
  yield* pieces
}

async function* count(source: Readable, onBytes: (byteCount: number) => void): AsyncGenerator<Buffer> {
  for await (const piece of source) {
    onBytes((piece as Buffer).length)
    yield piece as Buffer
  }
}

/** The first bytes decide how the input is read, and a pipe may deliver them one by one. */
async function* withWholeStart(pieces: AsyncGenerator<Buffer>): AsyncGenerator<Buffer> {
  let start = Buffer.alloc(0)
  while (start.length < START_BYTES_MIN) {
    const next = await pieces.next()
    if (next.done === true) break
    start = Buffer.concat([start, next.value])
  }
  if (start.length > 0) yield start
  yield* pieces
}

/** Recognises gzip by the first bytes, not by the name. */
async function* unpackIfGzip(pieces: AsyncGenerator<Buffer>, path: string): AsyncGenerator<Buffer> {
  const first = await pieces.next()
  if (first.done === true) return
  if (!(first.value[0] === 0x1f && first.value[1] === 0x8b)) {
    yield first.value
    yield* pieces
    return
  }
  const gunzip = createGunzip({ chunkSize: PIECE_BYTES })
  const feeding = feed(gunzip, first.value, pieces)
  try {
    for await (const piece of gunzip) yield piece as Buffer
  } catch (cause) {
    const { code = '', message } = cause as NodeJS.ErrnoException
    if (!code.startsWith('Z_')) throw cause
    const hint = 'the file is damaged or truncated: copy it again, and test it with gzip -t'
    throw new ClientError('rejected', `cannot read ${path}: ${message}`, { hint, cause })
  }
  await feeding
}

async function feed(
  gunzip: ReturnType<typeof createGunzip>,
  first: Buffer,
  rest: AsyncIterable<Buffer>,
): Promise<void> {
  try {
    gunzip.write(first)
    for await (const piece of rest) {
      if (!gunzip.write(piece)) await new Promise((resolve) => gunzip.once('drain', resolve))
    }
    gunzip.end()
  } catch (error) {
    gunzip.destroy(error as Error)
  }
}
