/** Explains why the files of one measurement and shard group are merged or not. Pure. */

import type { DebugBucket } from '../../client/documents/debug-documents.ts'
import { SHARED_LABEL } from '../../engine/client.ts'
import { formatBytes, formatSeconds } from '../progress/format-quantity.ts'

export function explainBucket(bucket: DebugBucket): string {
  const { merging, retry_s: retry, verdict } = bucket
  if (merging) return 'is being merged'
  const why = WHY[verdict](bucket)
  return retry === null ? why : `${why}; the last merge failed, the next try is in ${formatSeconds(retry)}`
}

const WHY = {
  due: (bucket) => `due: ${describePlan(bucket)}`,
  early: (bucket) => `only on request: ${describePlan(bucket)}, but it still receives writes (${describeRest(bucket)})`,
  single: () => 'not needed: one file',
  large: ({ files, measurement }) =>
    measurement === SHARED_LABEL
      ? `not needed: its ${files} files are full, or have conflicting columns`
      : `not possible: any two of its ${files} files together are larger than a file may be`,
  cold: () => 'not now: a cold file is merged at most once a day, for deleted rows or for enough other files',
  damaged: () => 'not possible: files are missing or damaged (hyperbyte debug damage)',
} as const satisfies Record<DebugBucket['verdict'], (bucket: DebugBucket) => string>

function describePlan({
  measurement,
  reason,
  merge_files: count,
  merge_bytes: bytes,
  hidden_files: hidden,
}: DebugBucket): string {
  const size = formatBytes(bytes)
  if (measurement === SHARED_LABEL) return `${count === 1 ? '1 file is' : `${count} files are`} repacked, ${size}`
  switch (reason) {
    case 'level':
      return `${count} files of one level are merged into one of the next level, ${size}`
    case 'rest':
      return `${count} files become one, ${size}`
    default:
      return `${hidden === 1 ? '1 file has' : `${hidden} files have`} deleted rows, ${size} are rewritten`
  }
}

function describeRest({ idle_s: idle, rest_s: rest }: DebugBucket): string {
  return idle === null
    ? 'the server has just started'
    : `last write ${formatSeconds(idle)} ago, merge is due after ${formatSeconds(rest)} without writes`
}

/** `0×3 1×1`: three files of level 0 and one of level 1. */
export function printLevels({ levels }: DebugBucket): string {
  return levels.map(({ level, files }) => `${level}×${files}`).join(' ')
}
