/** Calls `work` for each item, for up to `countMax` at a time. After an error it begins no more, waits for the rest, and throws it. */
export async function eachAtOnce<T>(
  items: readonly T[],
  countMax: number,
  work: (item: T) => Promise<unknown>,
): Promise<void> {
  const errors: unknown[] = []
  let next = 0
  const workOn = async (): Promise<void> => {
    try {
      while (errors.length === 0 && next < items.length) await work(items[next++])
    } catch (error) {
      errors.push(error)
    }
  }
  await Promise.all(Array.from({ length: Math.min(countMax, items.length) }, workOn))
  if (errors.length > 0) throw errors[0]
}
