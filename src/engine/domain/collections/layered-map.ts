/**
 * Changes an immutable map without copying it. The versions of a large map share a base, and each has a small layer of changes on top.
 * A layer is merged into a new base when it has √n entries, so a change copies O(√n) entries on average. Keys keep their order of
 * insertion, as in a `Map`. No value may be undefined.
 */

/** A smaller map is simply copied. */
const BASE_SIZE_MIN = 64

export function withEntry<V>(map: ReadonlyMap<string, V>, key: string, value: V): ReadonlyMap<string, V> {
  return withChange(map, key, value)
}

export function withoutEntry<V>(map: ReadonlyMap<string, V>, key: string): ReadonlyMap<string, V> {
  return map.has(key) ? withChange(map, key, undefined) : map
}

/** The keys in which two versions may differ, with new keys in the order of `after`. Null when they share no base. */
export function changedKeys<V>(before: ReadonlyMap<string, V>, after: ReadonlyMap<string, V>): string[] | null {
  const [old, next] = [layersOf(before), layersOf(after)]
  if (old.base !== next.base) return null
  return [...new Set([...next.top.keys(), ...old.top.keys()])].filter((key) => before.get(key) !== after.get(key))
}

function withChange<V>(map: ReadonlyMap<string, V>, key: string, value: V | undefined): ReadonlyMap<string, V> {
  const { base, top, size } = layersOf(map)
  // A key that comes back belongs at the end, which a layer cannot express.
  const isBack = top.has(key) && !map.has(key)
  if (size >= BASE_SIZE_MIN && top.size ** 2 < size && !isBack) {
    return new LayeredMap(base, new Map(top).set(key, value), size + Number(value !== undefined) - Number(map.has(key)))
  }
  const merged = new Map(map)
  if (value === undefined) merged.delete(key)
  else merged.set(key, value)
  return merged
}

function layersOf<V>(map: ReadonlyMap<string, V>): LayeredMap<V> {
  return map instanceof LayeredMap ? map : new LayeredMap(map, new Map(), map.size)
}

class LayeredMap<V> implements ReadonlyMap<string, V> {
  readonly base: ReadonlyMap<string, V>
  /** Undefined marks a removed key. */
  readonly top: ReadonlyMap<string, V | undefined>
  readonly size: number

  constructor(base: ReadonlyMap<string, V>, top: ReadonlyMap<string, V | undefined>, size: number) {
    this.base = base
    this.top = top
    this.size = size
  }

  get(key: string): V | undefined {
    return this.top.has(key) ? this.top.get(key) : this.base.get(key)
  }

  has(key: string): boolean {
    return this.get(key) !== undefined
  }

  *entries(): MapIterator<[string, V]> {
    const { base, top } = this
    for (const entry of base) {
      if (!top.has(entry[0])) yield entry
      else if (this.has(entry[0])) yield [entry[0], top.get(entry[0])!]
    }
    for (const [key, value] of top) if (value !== undefined && !base.has(key)) yield [key, value]
  }

  *keys(): MapIterator<string> {
    for (const entry of this) yield entry[0]
  }

  *values(): MapIterator<V> {
    for (const entry of this) yield entry[1]
  }

  [Symbol.iterator](): MapIterator<[string, V]> {
    return this.entries()
  }

  forEach(visit: (value: V, key: string, map: ReadonlyMap<string, V>) => void): void {
    for (const [key, value] of this) visit(value, key, this)
  }

  /** A replacer of `JSON.stringify` gets a plain map. */
  toJSON(): Map<string, V> {
    return new Map(this)
  }
}
