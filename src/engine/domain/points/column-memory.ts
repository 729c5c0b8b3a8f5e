/**
 * Zeroed memory for the columns of batches. An `ArrayBuffer` of its own costs a column about a microsecond, which is as much as parsing
 * twenty values. So small columns share blocks, as Node's small buffers do. No byte is handed out twice, and the garbage collector frees
 * a block with its last column. Code that uses the `buffer` of a column must respect its `byteOffset`.
 */

/** Small, because a batch that waits in the queue of a subscription keeps its whole block. */
const BLOCK_BYTES = 2 ** 15
const SHARED_BYTES_MAX = BLOCK_BYTES / 4

interface ArrayKind<Values> {
  readonly BYTES_PER_ELEMENT: number
  new (buffer: ArrayBuffer, byteOffset: number, length: number): Values
}

let block = new ArrayBuffer(0)
let freeBytes = 0

/** The array starts at a multiple of eight bytes. */
export function allocateColumn<Values>(Kind: ArrayKind<Values>, length: number): Values {
  const byteCount = 8 * Math.ceil((length * Kind.BYTES_PER_ELEMENT) / 8)
  if (byteCount > SHARED_BYTES_MAX) return new Kind(new ArrayBuffer(byteCount), 0, length)
  if (byteCount > freeBytes) {
    block = new ArrayBuffer(BLOCK_BYTES)
    freeBytes = BLOCK_BYTES
  }
  freeBytes -= byteCount
  return new Kind(block, freeBytes, length)
}
