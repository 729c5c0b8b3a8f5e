/** Reads the footer of a Parquet file with another library than the one that wrote the file. */

const TAIL_BYTES = 64 * 1024

export interface ParquetFooter {
  readonly rowCount: number
  readonly rowGroupCount: number
}

/** `read` resolves with the bytes `[start, end)`. Throws an error that says what is wrong with the footer. */
export async function readFooter(
  byteCount: number,
  read: (start: number, end: number) => Promise<Buffer>,
): Promise<ParquetFooter> {
  const { parquetMetadataAsync } = await import('hyparquet')
  const file = {
    byteLength: byteCount,
    slice: async (start: number, end: number = byteCount): Promise<ArrayBuffer> => {
      const bytes = await read(start, end)
      return bytes.buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.length) as ArrayBuffer
    },
  }
  const { num_rows: rowCount, row_groups: groups } = await parquetMetadataAsync(file, {
    initialFetchSize: Math.min(TAIL_BYTES, byteCount),
  })
  const groupRows = groups.reduce((sum, group) => sum + Number(group.num_rows), 0)
  if (groupRows !== Number(rowCount)) throw new Error(`its row groups have ${groupRows} rows, it says ${rowCount}`)
  return { rowCount: Number(rowCount), rowGroupCount: groups.length }
}

/** Keeps the end of a file that is read from its start, so that the footer needs no second read. */
export class FileTail {
  readonly start: number
  readonly #pieces: Uint8Array[] = []
  #offset = 0

  constructor(byteCount: number) {
    this.start = Math.max(0, byteCount - TAIL_BYTES)
  }

  add(piece: Uint8Array): void {
    const part = piece.subarray(Math.max(0, this.start - this.#offset))
    if (part.length > 0) this.#pieces.push(part)
    this.#offset += piece.length
  }

  slice(start: number, end: number): Buffer {
    return Buffer.concat(this.#pieces).subarray(start - this.start, end - this.start)
  }
}
