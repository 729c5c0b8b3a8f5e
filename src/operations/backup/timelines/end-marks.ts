/**
 * An operator can mark a timeline as ended, so that restores no longer ask about it. Each mark is an object `ended/NAME`, which earlier
 * versions overlook. A mark that is damaged, or that fits several timelines, counts for none: the restore then asks again.
 */

import type { BlobStore } from '../../../object-store/blob-store.js'
import { bytesOf, piecesOf } from '../../../object-store/bytes-of.js'
import { nullIfDamaged } from '../archive/archive.js'
import { seal, unseal } from '../repository/sealed-document.js'
import type { RunTree } from './run-tree.js'
import { type EndMark, isOn, type Timeline, type TimelineTree, timelinesWith } from './timeline.js'

const FOLDER = 'ended/'

/** Each ID of a mark, and its position, counts if it is on exactly one timeline. */
export function findMarked<T extends Timeline>(
  { ids, position }: EndMark,
  timelines: readonly T[],
  runs: RunTree,
): T[] {
  const byId = ids.map((id) => timelinesWith(timelines, id))
  const byPosition = timelines.filter((timeline) => passesThrough(timeline, position, runs))
  return [...byId, byPosition].filter(({ length }) => length === 1).flat()
}

/** Returns the marks to write. One that is taken back stays as such, so that `backup copy` passes that on. */
export function planEndMarks(
  { timelines, runs, marks }: TimelineTree,
  timeline: Timeline,
  isEnded: boolean,
): EndMark[] {
  if (!isEnded) {
    return marks
      .filter((mark) => findMarked(mark, timelines, runs).includes(timeline))
      .map((mark) => ({ ...mark, isEnded }))
  }
  const others = timelines.filter((other) => other !== timeline)
  const isOwn = ({ id }: { id: string }): boolean => !others.some((other) => isOn(other, id))
  const set = timeline.sets.findLast((each) => isOwn(each) && each.position !== null)
  const position = set?.position ?? null
  const isShared = others.some((other) => passesThrough(other, position, runs))
  const ids = new Set([timeline.name!, ...timeline.chains.filter(isOwn).map(({ id }) => id)])
  return [{ name: timeline.name!, isEnded, ids: [...ids], position: isShared ? null : position }]
}

function passesThrough({ sets }: Timeline, position: EndMark['position'], runs: RunTree): boolean {
  return position !== null && sets.some((set) => set.position !== null && runs.leadsTo(position, set.position))
}

export async function readEndMarks(store: BlobStore): Promise<EndMark[]> {
  const marks: EndMark[] = []
  for await (const { key } of store.list(FOLDER)) {
    const mark = await readMark(store, key).catch(nullIfDamaged)
    if (mark !== null) marks.push(mark)
  }
  return marks
}

export async function writeEndMarks(store: BlobStore, marks: readonly EndMark[]): Promise<void> {
  for (const mark of marks) {
    const position = mark.position && { run: mark.position.run, sequence: String(mark.position.sequence) }
    await store.write(FOLDER + mark.name, piecesOf(seal('ended', { ...mark, position })))
  }
  await store.sync()
}

async function readMark(store: BlobStore, key: string): Promise<EndMark> {
  const revive = (name: string, value: unknown) => (name === 'sequence' ? BigInt(value as string) : value)
  return unseal('ended', key, await bytesOf(store.read(key)), revive) as EndMark
}
