/** Reads column chunks of a file and decodes them, without DuckDB. */

import { type Codecs, openCodecs } from '../../parquet/open-codecs.js'

export interface ChunkRead<T> {
  /** First byte in the file. */
  readonly offset: number
  readonly byteCount: number
  decode(bytes: Uint8Array, codecs: Codecs): T
}

/** Chunks with less between them are read together. */
const GAP_BYTES_MAX = 32 * 1024

/** `chunks` are in the order of the file. Calls `pause` after each one, which takes a fraction of a millisecond. */
export async function decodeChunks<T>(
  read: (offset: number, byteCount: number) => Promise<Uint8Array>,
  chunks: readonly ChunkRead<T>[],
  pause: () => Promise<void>,
): Promise<T[]> {
  const codecs = await openCodecs()
  const decoded: T[] = []
  for (const { offset, end, chunks: ofSpan } of spansOf(chunks)) {
    const bytes = await read(offset, end - offset)
    for (const chunk of ofSpan) {
      const start = chunk.offset - offset
      decoded.push(chunk.decode(bytes.subarray(start, start + chunk.byteCount), codecs))
      await pause()
    }
  }
  return decoded
}

interface Span<T> {
  readonly offset: number
  end: number
  readonly chunks: ChunkRead<T>[]
}

function spansOf<T>(chunks: readonly ChunkRead<T>[]): Span<T>[] {
  const spans: Span<T>[] = []
  for (const chunk of chunks) {
    const last = spans.at(-1)
    const end = chunk.offset + chunk.byteCount
    if (last !== undefined && chunk.offset >= last.end && chunk.offset - last.end <= GAP_BYTES_MAX) {
      last.end = end
      last.chunks.push(chunk)
    } else spans.push({ offset: chunk.offset, end, chunks: [chunk] })
  }
  return spans
}
