/** Appends any number of items. `list.push(...items)` overflows the stack at about 120,000. */
export function pushAll<T>(list: T[], items: Iterable<T>): void {
  for (const item of items) list.push(item)
}
