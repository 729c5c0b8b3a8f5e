/** Waits for the first item of a stream, so that the caller can take another way if the stream fails at its start. */

/** Returns all items, or null after an error that `isExpected`. The caller must iterate over the result, which ends the stream. */
export async function startStream<T>(
  stream: AsyncIterable<T>,
  isExpected: (error: unknown) => boolean,
): Promise<AsyncIterable<T> | null> {
  const iterator = stream[Symbol.asyncIterator]()
  try {
    return resume(await iterator.next(), iterator)
  } catch (error) {
    if (isExpected(error)) return null
    throw error
  }
}

async function* resume<T>(first: IteratorResult<T>, iterator: AsyncIterator<T>): AsyncGenerator<T> {
  try {
    for (let next = first; next.done !== true; next = await iterator.next()) yield next.value
  } finally {
    await iterator.return?.()
  }
}
