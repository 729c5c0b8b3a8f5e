/**
 * Checks that a target has the rows of a slice. The quick check compares how many values each field has on each day:
 * both sides count, and no row travels. The thorough check reads the rows of both sides and compares hashes of them.
 */

import type { Target } from '../../client/target.js'
import { formatDay } from '../../client/text/format-number.js'
import { type PointColumns, parseRollupField } from '../../engine/index.js'
import { compareDigests, digestOf } from '../rows/digest.js'
import { BY_DAY, countByDay, type Reading, readRows } from '../rows/read-rows.js'
import { selectCounts, selectText } from '../rows/select-text.js'
import type { Slice, StagedRows } from './staged-rows.js'

export interface CheckSliceOptions {
  readonly staged: StagedRows
  readonly target: Target
  readonly signal: AbortSignal
}

/**
 * The first difference, with measurement, day and field; null when there is none. `isMerged`: the target had rows before, so it
 * may have more than the slice. `isRollup`: a merged bucket may lack an area or times, so its count stands for it.
 */
export async function checkSlice(
  slice: Slice,
  options: CheckSliceOptions & { readonly isMerged: boolean; readonly isRollup?: boolean },
): Promise<string | null> {
  const { staged, target, isMerged, isRollup } = options
  const reading = readingOf(slice, options)
  const fields = [...reading.types.keys()].filter((name) => !isRollup || parseRollupField(name)?.value === 'count')
  if (fields.length === 0) return null
  const [expected, found] = await Promise.all([
    readCounts(staged, slice, selectText(selectCounts(fields), reading) + BY_DAY),
    countByDay(reading, fields),
  ])
  for (const dayNs of new Set([...expected.keys(), ...found.keys()])) {
    for (const [i, field] of fields.entries()) {
      const expectedCount = expected.get(dayNs)?.[i] ?? 0
      const count = found.get(dayNs)?.[i] ?? 0
      if (isMerged ? count >= expectedCount : count === expectedCount) continue
      const place = `${slice.database}.${slice.retentionPolicy}.${slice.measurement} on ${formatDay(dayNs)}`
      return `${target.name} has ${count} values of ${field} in ${place}, the set has ${expectedCount}`
    }
  }
  return null
}

/**
 * The thorough check: compares hashes of all values with their series and times. A row that only the target has is a
 * difference as well.
 */
export async function compareSlice(slice: Slice, options: CheckSliceOptions): Promise<string | null> {
  const { staged, target } = options
  const { database, retentionPolicy, measurement } = slice
  const [expected, found] = await Promise.all([
    digestOf(staged.read(slice), withoutMinusZero),
    digestOf(readRows(readingOf(slice, options)), withoutMinusZero),
  ])
  const [difference] = compareDigests(expected.fields(), found.fields())
  if (difference === undefined) return null
  const place = `${database}.${retentionPolicy}.${measurement} in the shard group from ${formatDay(slice.startNs)} on`
  const { field, what: kind, source, target: there } = difference
  return `${target.name} differs in ${place}: ${field}, ${kind} ${there}, in the set ${source}`
}

function readingOf(slice: Slice, { staged, target, signal }: CheckSliceOptions): Reading {
  return { ...slice, target, types: staged.typesOf(slice), range: staged.rangeOf(slice), signal }
}

/** A file may keep -0 as 0. */
function withoutMinusZero(part: PointColumns): PointColumns {
  const fields = part.fields.map((field) =>
    field.type === 'float' ? { ...field, values: field.values.map((value) => value + 0) } : field,
  )
  return { ...part, fields }
}

async function readCounts(staged: StagedRows, slice: Slice, text: string): Promise<Map<bigint, number[]>> {
  const counts = new Map<bigint, number[]>()
  for await (const { timeNs, values } of staged.aggregate(slice, text)) counts.set(timeNs, values.map(Number))
  return counts
}
