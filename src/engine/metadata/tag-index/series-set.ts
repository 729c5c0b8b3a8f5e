/**
 * Sets of a measurement's series, with union, intersection and difference. Members are local numbers (0 = the
 * measurement's first series), ascending and distinct. A set may also list the series that it does not contain. So `host
 * != 'x'` needs only a short list among any number of series, and combining it with a narrow condition is fast.
 */

export interface SeriesSet {
  readonly members: Uint32Array
  /** The set is every series except `members`. */
  readonly isComplement: boolean
}

const NO_MEMBERS = new Uint32Array(0)

export const NO_SERIES: SeriesSet = { members: NO_MEMBERS, isComplement: false }
export const ALL_SERIES: SeriesSet = { members: NO_MEMBERS, isComplement: true }

export function setOf(members: Uint32Array): SeriesSet {
  return { members, isComplement: false }
}

export function complementOf(set: SeriesSet): SeriesSet {
  return { members: set.members, isComplement: !set.isComplement }
}

export function intersect(a: SeriesSet, b: SeriesSet): SeriesSet {
  if (a.isComplement) {
    if (b.isComplement) return { members: unionMembers(a.members, b.members), isComplement: true }
    return setOf(subtractMembers(b.members, a.members))
  }
  if (b.isComplement) return setOf(subtractMembers(a.members, b.members))
  return setOf(intersectMembers(a.members, b.members))
}

export function union(a: SeriesSet, b: SeriesSet): SeriesSet {
  if (!a.isComplement && !b.isComplement) return setOf(unionMembers(a.members, b.members))
  return complementOf(intersect(complementOf(a), complementOf(b)))
}

export function subtract(a: SeriesSet, b: SeriesSet): SeriesSet {
  return intersect(a, complementOf(b))
}

export function isEmpty(set: SeriesSet): boolean {
  return !set.isComplement && set.members.length === 0
}

export function isAll(set: SeriesSet): boolean {
  return set.isComplement && set.members.length === 0
}

/** Whether some entry of the ascending `list` is in `set`; stops at the first. */
export function intersects(list: Uint32Array, set: SeriesSet): boolean {
  const { members } = set
  if (!set.isComplement && members.length < list.length) return intersects(members, setOf(list))
  let k = 0
  for (let i = 0; i < list.length; i++) {
    k = firstAtLeast(members, list[i], k)
    const isMember = k < members.length && members[k] === list[i]
    if (isMember !== set.isComplement) return true
  }
  return false
}

/** Lists the members of a set in a measurement with `count` series. */
export function listMembers(set: SeriesSet, count: number): Uint32Array {
  return set.isComplement ? subtractMembers(ascending(count), set.members) : set.members
}

/** Union of disjoint lists, in a measurement with `count` series. */
export function unionDisjoint(lists: readonly Uint32Array[], count: number): Uint32Array {
  if (lists.length === 0) return NO_MEMBERS
  if (lists.length === 1) return lists[0]
  let total = 0
  for (const list of lists) total += list.length
  // Sorting takes about 60 ns for each member, the bitmap about 1 ns for each series. So the bitmap is faster above 1 in 32.
  return total * 32 < count ? sortedConcat(lists, total) : unionByBitmap(lists, total, count)
}

function ascending(count: number): Uint32Array {
  const all = new Uint32Array(count)
  for (let i = 0; i < count; i++) all[i] = i
  return all
}

function sortedConcat(lists: readonly Uint32Array[], total: number): Uint32Array {
  const members = new Uint32Array(total)
  let length = 0
  for (const list of lists) {
    members.set(list, length)
    length += list.length
  }
  return members.sort()
}

function unionByBitmap(lists: readonly Uint32Array[], total: number, count: number): Uint32Array {
  const words = new Uint32Array((count + 31) >>> 5)
  for (const list of lists) markMembers(words, list)
  const members = new Uint32Array(total)
  let length = 0
  for (let w = 0; w < words.length; w++) {
    for (let word = words[w]; word !== 0; word &= word - 1) {
      members[length++] = (w << 5) + (31 - Math.clz32(word & -word))
    }
  }
  return members
}

function markMembers(words: Uint32Array, list: Uint32Array): void {
  for (let i = 0; i < list.length; i++) words[list[i] >>> 5] |= 1 << (list[i] & 31)
}

function intersectMembers(a: Uint32Array, b: Uint32Array): Uint32Array {
  if (a.length > b.length) return intersectMembers(b, a)
  const members = new Uint32Array(a.length)
  let length = 0
  let k = 0
  for (let i = 0; i < a.length; i++) {
    k = firstAtLeast(b, a[i], k)
    if (k < b.length && b[k] === a[i]) members[length++] = a[i]
  }
  return members.subarray(0, length)
}

function subtractMembers(a: Uint32Array, b: Uint32Array): Uint32Array {
  if (b.length === 0) return a
  const members = new Uint32Array(a.length)
  let length = 0
  let k = 0
  for (let i = 0; i < a.length; i++) {
    k = firstAtLeast(b, a[i], k)
    if (k === b.length || b[k] !== a[i]) members[length++] = a[i]
  }
  return members.subarray(0, length)
}

function unionMembers(a: Uint32Array, b: Uint32Array): Uint32Array {
  if (a.length === 0) return b
  if (b.length === 0) return a
  const members = new Uint32Array(a.length + b.length)
  let length = 0
  let i = 0
  let k = 0
  while (i < a.length && k < b.length) {
    const x = a[i]
    const y = b[k]
    members[length++] = Math.min(x, y)
    if (x <= y) i++
    if (y <= x) k++
  }
  while (i < a.length) members[length++] = a[i++]
  while (k < b.length) members[length++] = b[k++]
  return members.subarray(0, length)
}

/** Index of the first entry >= `value`, from `from` on. Searches with doubling steps, then by halves. */
function firstAtLeast(list: Uint32Array, value: number, from: number): number {
  let step = 1
  let high = from
  while (high < list.length && list[high] < value) {
    from = high + 1
    high += step
    step *= 2
  }
  if (high > list.length) high = list.length
  while (from < high) {
    const middle = (from + high) >>> 1
    if (list[middle] < value) from = middle + 1
    else high = middle
  }
  return from
}
