const SEARCHED_COUNT_MAX = 16

/**
 * Returns a function that finds the first index of a name, or -1. Most lists of fields are short, and it just searches
 * them.
 */
export function indexByName(list: readonly { readonly name: string }[]): (name: string) => number {
  if (list.length <= SEARCHED_COUNT_MAX) return (name) => list.findIndex((each) => each.name === name)
  const indexes = new Map<string, number>()
  for (let i = list.length - 1; i >= 0; i--) indexes.set(list[i].name, i)
  return (name) => indexes.get(name) ?? -1
}
