/**
 * Merges some files of one shard group. The new file has each of their points once, or in a cluster once for each stamp, without
 * the rows that deletes have hidden. The caller has compared the inputs with their SHA-256. Where no point can be repeated or hidden, the row count of
 * the new file must be the sum of theirs.
 */

import type { CompactionPlan } from '../../compaction/plan-compaction.js'
import { assert } from '../../domain/errors.js'
import { ALL_TIME } from '../../domain/time-range.js'
import type { FileEntry } from '../../registry/file-entry.js'
import type { FileReader } from '../blocks/file-reader.js'
import { type FileSource, selectSources } from '../source-set.js'
import { clipSpan, hullOf, spansOverlap, unionSpans } from '../time-span.js'
import type { WriteContext } from './files-writer.js'
import { withEncoder } from './with-encoder.js'

/** The cost of a column besides its values, counted in values. */
const VALUES_PER_COLUMN = 50

export interface MergeInputs {
  readonly plan: CompactionPlan
  readonly sourceOf: (file: FileEntry) => FileSource
  /** Older files of the table that are not merged. */
  readonly olderFiles: readonly FileEntry[]
  readonly reader: FileReader
}

/** Returns null when no row remains. */
export async function mergeFiles(context: WriteContext, inputs: MergeInputs): Promise<FileEntry | null> {
  const { plan, sourceOf, olderFiles, reader } = inputs
  const [first] = plan
  const sources = plan.map(sourceOf)
  const job = {
    files: sources.map(({ file: { byteCount, rowCount, columns }, path, hidden }) => {
      return { path, byteCount, rowCount, columns, hidden }
    }),
    notes: { table: first.table, origin: context.origin },
    valueBytes: await measureValues(plan, reader),
    decodedBytesMax: context.mergeBytesMax,
  }
  const place = context.nextFile(first.table, first.bucketStartNs)
  const written = await withEncoder(context, job.valueBytes, (encoder) => encoder.merge(job, place.absolute))
  if (written === null) return null
  const { maxSequence, copyOrder } = plan[plan.length - 1]
  const rowCount = plan.reduce((sum, file) => sum + file.rowCount, 0)
  assert(written.rowCount <= rowCount, 'a merge makes no rows')
  const mayLose =
    selectSources(sources, ALL_TIME).dirtySpans.length > 0 || sources.some(({ hidden }) => hidden.length > 0)
  assert(mayLose || written.rowCount === rowCount, 'a merge without duplicates and deletes keeps every row')
  return {
    id: place.id,
    table: first.table,
    path: place.path,
    bucketStartNs: first.bucketStartNs,
    level: Math.max(...plan.map(({ level }) => level)) + 1,
    minSequence: plan[0].minSequence,
    maxSequence,
    ...(copyOrder !== undefined && { copyOrder }),
    origin: first.origin,
    late: lateSpan(plan, olderFiles),
    ...written,
  }
}

/** Every row of the new file has each column, and repeated values take next to no room in a page. */
async function measureValues(plan: CompactionPlan, reader: FileReader): Promise<number> {
  const names = new Set(plan.flatMap(({ columns }) => columns.map(({ name }) => name)))
  let [rowCount, unpackedBytes] = [0, 0]
  for (const file of plan) {
    rowCount += file.rowCount + VALUES_PER_COLUMN
    unpackedBytes += (await reader.layout(file)).unpackedByteCount
  }
  return Math.max(unpackedBytes, 8 * rowCount * (names.size + 2))
}

/** The times at which rows of the new file may repeat points of older files. Points that the new file itself repeats are in `repeats`. */
function lateSpan(plan: CompactionPlan, olderFiles: readonly FileEntry[]): FileEntry['late'] {
  const spans = plan.map(({ late }) => late).filter((late) => late !== null)
  const late = unionSpans(spans).filter((span) => olderFiles.some((older) => spansOverlap(older, span)))
  const hull = hullOf(late)
  return hull && clipSpan(hull, ALL_TIME)
}
