/**
 * Checks that a target has the rows of a slice. The quick check compares how many values each field has on each day:
 * both sides count, and no row travels. The thorough check reads the rows of both sides and compares hashes of them.
 */

import type { Target } from '../../client/target.js'
import { formatDay } from '../../client/text/format-number.js'
import { quoteName } from '../../client/text/quote-influxql.js'
import type { FieldColumn, PointColumns } from '../../engine/index.js'
import { ask } from '../ask.js'
import { compareDigests, SliceDigest } from '../backfill/digest.js'
import type { Slice, StagedRows } from './staged-rows.js'

export interface CheckSliceOptions {
  readonly staged: StagedRows
  readonly target: Target
  /** Restored rows were merged with rows that the target had before, so it may have more than the slice. */
  readonly isMerged: boolean
}

/** Start of the day → number of values of each field, in the order of the fields. */
type CountsByDay = ReadonlyMap<bigint, readonly number[]>

/** The first difference, with measurement, day and field; null when there is none. */
export async function checkSlice(
  slice: Slice,
  { staged, target, isMerged }: CheckSliceOptions,
): Promise<string | null> {
  const fields = [...staged.typesOf(slice).keys()]
  const calls = fields.map((field, i) => `count(${quoteName(field)}::field) AS c${i}`).join(', ')
  const text = staged.selectText(slice, calls, ' GROUP BY time(1d) fill(none)')
  const [expected, found] = await Promise.all([
    readCounts(staged, slice, text),
    askCounts(target, slice, text, fields.length),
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
export async function compareSlice(
  slice: Slice,
  { staged, target, signal }: { staged: StagedRows; target: Target; signal: AbortSignal },
): Promise<string | null> {
  const types = staged.typesOf(slice)
  const what = [...types.keys()].map((field) => `${quoteName(field)}::field`).join(', ')
  const text = staged.selectText(slice, what, ' GROUP BY *')
  const { database, retentionPolicy, measurement } = slice
  const [expected, found] = await Promise.all([
    digestOf(staged.read(slice)),
    digestOf(target.readColumns({ text, database, types, signal })),
  ])
  const [difference] = compareDigests(expected.fields(), found.fields())
  if (difference === undefined) return null
  const place = `${database}.${retentionPolicy}.${measurement} in the shard group from ${formatDay(slice.startNs)} on`
  const { field, what: kind, source, target: there } = difference
  return `${target.name} differs in ${place}: ${field}, ${kind} ${there}, in the set ${source}`
}

async function digestOf(parts: AsyncIterable<PointColumns>): Promise<SliceDigest> {
  const digest = new SliceDigest()
  for await (const part of parts) digest.add({ ...part, fields: part.fields.map(withoutMinusZero) })
  return digest
}

/** A file may keep -0 as 0. */
function withoutMinusZero(field: FieldColumn): FieldColumn {
  return field.type === 'float' ? { ...field, values: field.values.map((value) => value + 0) } : field
}

async function readCounts(staged: StagedRows, slice: Slice, text: string): Promise<CountsByDay> {
  const counts = new Map<bigint, number[]>()
  for await (const { timeNs, values } of staged.aggregate(slice, text)) counts.set(timeNs, values.map(Number))
  return counts
}

async function askCounts(target: Target, { database }: Slice, text: string, fieldCount: number): Promise<CountsByDay> {
  const counts = new Map<bigint, number[]>()
  for (const { values } of await ask(target, text, database)) {
    const row = Array.from({ length: fieldCount }, (_, i) => Number(values[`c${i}`] ?? 0))
    counts.set(BigInt(values['time'] as number | bigint), row)
  }
  return counts
}
