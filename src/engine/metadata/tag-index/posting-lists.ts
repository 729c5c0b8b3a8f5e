/**
 * Posting lists: the series of each segment, by the segment's number. Series are added in ascending order, so every list
 * is sorted. A segment with only one series, such as an id as a tag, has no array of its own: a million such arrays would
 * take most of the index's memory.
 */

import { Uint32List } from '../../domain/collections/uint32-list.js'
import { isMarked } from './series-marks.js'

export class PostingLists {
  readonly #firsts = new Uint32List(8)
  /** The whole list of a segment with more than one series. */
  readonly #lists: (Uint32List | undefined)[] = []

  /** `number` is an existing segment or the next new one. */
  add(number: number, series: number): void {
    if (number === this.#firsts.length) {
      this.#firsts.push(series)
      return
    }
    let list = this.#lists[number]
    if (list === undefined) {
      list = new Uint32List(4)
      list.push(this.#firsts.at(number))
      this.#lists[number] = list
    }
    list.push(series)
  }

  members(number: number): Uint32Array {
    return this.#lists[number]?.view() ?? Uint32Array.of(this.#firsts.at(number))
  }

  memberCount(number: number): number {
    return this.#lists[number]?.length ?? 1
  }

  /** See series-marks.ts. */
  mark(marks: Uint32Array, number: number): void {
    const list = this.#lists[number]
    if (list === undefined) markOne(marks, this.#firsts.at(number))
    else markAll(marks, list.view())
  }

  /** Whether one of the members is marked. */
  hasMarked(marks: Uint32Array, number: number): boolean {
    const list = this.#lists[number]
    return list === undefined ? isMarked(marks, this.#firsts.at(number)) : isAnyMarked(marks, list.view())
  }

  /** Writes `value` to the entry of each member. */
  writeTo(entries: Uint32Array, number: number, value: number): void {
    const list = this.#lists[number]
    if (list === undefined) entries[this.#firsts.at(number)] = value
    else writeAll(entries, list.view(), value)
  }
}

function writeAll(entries: Uint32Array, members: Uint32Array, value: number): void {
  for (let i = 0; i < members.length; i++) entries[members[i]] = value
}

function markOne(marks: Uint32Array, member: number): void {
  marks[member >>> 5] |= 1 << (member & 31)
}

function markAll(marks: Uint32Array, members: Uint32Array): void {
  for (let i = 0; i < members.length; i++) markOne(marks, members[i])
}

function isAnyMarked(marks: Uint32Array, members: Uint32Array): boolean {
  for (let i = 0; i < members.length; i++) if (isMarked(marks, members[i])) return true
  return false
}
