/**
 * Makes the target's points of one table equal to the source's, slice by slice, and proves it by their digests. A slice is compared
 * first. If it differs, it is copied and compared again. If it still differs, the target has points or fields too many, so the slice is
 * deleted there and copied once more. The source may change meanwhile: the feed then makes those times unproved again.
 */

import { ClientError } from '../../client/client-error.js'
import type { Target } from '../../client/target.js'
import { formatTime, type PointColumns, type TimeRange } from '../../engine/client.js'
import { applyRemoval } from '../changes/apply-removal.js'
import { ColumnWriter, type RefusalHandler } from '../column-writer.js'
import { retryBusy } from '../retry.js'
import { compareDigests, Digest } from '../rows/digest.js'
import type { Table } from '../rows/list-tables.js'
import { SLICE_ROWS, SliceReader } from '../rows/slice-reader.js'
import { type Slice, WorkList } from '../rows/work-list.js'

export interface TableProof {
  /** `types` has the fields of both servers. */
  readonly table: Omit<Table, 'target'>
  /** Each lies in one shard group. */
  readonly ranges: readonly TimeRange[]
  readonly source: Target
  readonly target: Target
  /** Returns whether to go on with the next slice. */
  readonly onProved: (slice: TimeRange, rowCount: number) => boolean
  readonly warn: (text: string) => void
  readonly signal: AbortSignal
}

/** A field has another type in this shard group of the target than it has on the source by now. */
export class TypeConflict extends ClientError {
  readonly timeNs: bigint

  constructor(timeNs: bigint, cause: Error) {
    super('rejected', cause.message, { cause })
    this.timeNs = timeNs
  }
}

type Rows = AsyncIterable<PointColumns>

/** Throws `TypeConflict`, and `rejected` when the target refuses other points or does not return them. */
export async function proveTable(proof: TableProof): Promise<void> {
  await eachSlice(proof, proof.source, proof.ranges, async (slice, rows) => {
    const rowCount = await proveSlice(proof, slice, rows)
    return { rowCount, goesOn: proof.onProved(slice, rowCount) }
  })
}

/** `rows` is the first reading of the source. Returns their number. */
async function proveSlice(proof: TableProof, slice: Slice, rows: Rows): Promise<number> {
  const { source, target, table, signal } = proof
  const copy = (some: Rows) => copyRows(proof, slice, some)
  const held = await readSlice(proof, target, slice, digestRows)
  const isEmpty = countRows(held) === 0
  let digest = await (isEmpty ? copy(rows) : digestRows(rows))
  if (isEqual(digest, held)) return countRows(digest)
  if (!isEmpty) digest = await readSlice(proof, source, slice, copy)
  if (isEqual(digest, await readSlice(proof, target, slice, digestRows))) return countRows(digest)
  const { database, retentionPolicy, measurement } = table
  const removed = { database, retentionPolicy, measurement, range: slice, series: [], condition: null, isDrop: false }
  await retryBusy(() => applyRemoval(target, { kind: 'removal', ...removed }), signal)
  digest = await readSlice(proof, source, slice, copy)
  const [difference] = compareDigests(digest.fields(), (await readSlice(proof, target, slice, digestRows)).fields())
  if (difference === undefined) return countRows(digest)
  const { field, what, source: written, target: read } = difference
  throw new ClientError(
    'rejected',
    `the target does not return the points of ${nameOf(table)} from ${formatTime(slice.startNs)} as they were written: ` +
      `the field ${field} differs (${what}: ${written} and ${read})`,
    { hint: 'check the target with hyperbyte doctor, and run the command again' },
  )
}

async function copyRows({ table, target, signal }: TableProof, slice: TimeRange, rows: Rows): Promise<Digest> {
  const refusals: RefusalHandler = {
    onRefused: async (_, error) => {
      if (error.message.includes('field type conflict')) throw new TypeConflict(slice.startNs, error)
      const hint = 'give the target the limits of the source, and run the command again'
      const text = `the target refuses points of ${nameOf(table)}: ${error.message}`
      throw new ClientError('rejected', text, { hint, cause: error })
    },
    // The digests show these rows.
    onUnspelled: () => {},
  }
  const writer = new ColumnWriter({ ...table, target, isCompressed: false, isCopy: true, refusals, signal })
  try {
    return await digestRows(rows, (columns) => writer.add(columns))
  } finally {
    await writer.drain()
  }
}

async function digestRows(rows: Rows, pass?: (columns: PointColumns) => Promise<void>): Promise<Digest> {
  const digest = new Digest()
  for await (const columns of rows) {
    digest.add(columns)
    await pass?.(columns)
  }
  return digest
}

/** Reads the slice in smaller parts if the server cannot answer it at once. */
async function readSlice(proof: TableProof, server: Target, slice: TimeRange, use: (rows: Rows) => Promise<Digest>) {
  const total = new Digest()
  await eachSlice(proof, server, [slice], async (_, rows) => {
    const digest = await use(rows)
    total.merge(digest)
    return { rowCount: countRows(digest), goesOn: true }
  })
  return total
}

async function eachSlice(
  { table, warn, signal }: TableProof,
  target: Target,
  ranges: readonly TimeRange[],
  use: (slice: Slice, rows: Rows) => Promise<{ rowCount: number; goesOn: boolean }>,
): Promise<void> {
  const list = new WorkList([{ ...table, ranges, done: [] }])
  let goesOn = true
  const work = { take: () => (goesOn ? list.take() : null), split: (slice: Slice) => list.split(slice) }
  await new SliceReader({ work, tableOf: () => ({ ...table, target }), warn, signal }).run(async (slice, rows) => {
    const outcome = await use(slice, rows)
    list.finish(slice, outcome.rowCount / SLICE_ROWS)
    goesOn = outcome.goesOn
  })
}

function isEqual(a: Digest, b: Digest): boolean {
  return compareDigests(a.fields(), b.fields()).length === 0
}

function countRows(digest: Digest): number {
  return [...digest.days().values()].reduce((sum, { rowCount }) => sum + rowCount, 0)
}

function nameOf({ database, retentionPolicy, measurement }: TableProof['table']): string {
  return `${database}.${retentionPolicy}.${measurement}`
}
