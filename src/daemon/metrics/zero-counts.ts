/** Makes the values of a table of counters, as they are at the start. */

export function zeroCounts<Key extends string>(counters: Readonly<Record<Key, unknown>>): Record<Key, number> {
  return Object.fromEntries(Object.keys(counters).map((key) => [key, 0])) as Record<Key, number>
}
