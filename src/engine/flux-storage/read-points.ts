/** Reads single points: a table for each series and field, for each group of those, or for each series with its fields side by side. */

import { compareBytewise } from '../domain/collections/compare-bytewise.js'
import { isValid } from '../domain/columns/column.js'
import type { MemoryShare } from '../domain/work/memory-budget.js'
import { sortListInSteps } from '../domain/work/sort-in-steps.js'
import { PIECE_ROWS, pieceRows } from '../domain/work/steps.js'
import type { Chunks } from '../flux/table.js'
import { type Rows, rowPieces } from '../query/operators/rows.js'
import type { TagSetGroup } from '../query/plan/group-series.js'
import type { SelectPlan } from '../query/plan/select-plan.js'
import { scanOfGroups, type TableScan } from '../query/plan/table-scan.js'
import { computeCalls, planRouted } from '../query/run-select.js'
import { byteCountOf, type GroupPiece, tablePieces } from '../query/select/group-pieces.js'
import { reverseGroups } from '../query/select/selected-pieces.js'
import type { SelectContext } from '../query/select-context.js'
import type { Moment } from './moment.js'
import { runsOf, type SelectedField, type Selection, selectOf } from './selection.js'
import { collision, groupIdOf, labelsOf, TableMaker } from './table-layout.js'

export interface Read {
  readonly selection: Selection
  readonly fields: readonly SelectedField[]
  readonly context: SelectContext
  readonly moment: Moment
}

type ChunkOf = ReturnType<TableMaker['open']>

/** `limit` counts for each table; 0 = none. */
export async function* readPoints(read: Read, limit: number): Chunks {
  const tables = new TableMaker(read.selection)
  for (const field of read.fields) {
    const { plan, scan } = await planPoints(read, [field], limit)
    let chunkOf: ChunkOf | null = null
    for await (const { values, rows, isLast } of piecesOf(plan, scan, read.context)) {
      chunkOf ??= tables.open(labelsOf(field, field.tagKeys, values), {
        kind: 'points',
        values: [{ name: '_value', type: field.type }],
      })
      for (const piece of rowPieces(rows, PIECE_ROWS)) yield chunkOf(piece)
      if (isLast) chunkOf = null
    }
  }
}

async function planPoints({ selection, context, moment }: Read, fields: readonly SelectedField[], limit = 0) {
  const { range, newestCount } = selection
  const clauses = newestCount > 0 ? { limit: newestCount, isDescending: true } : { limit }
  const plan = await planRouted(selectOf(fields, range, clauses), context)
  const scan = await context.pace.run(moment.scanOf(plan, fields[0]))
  return { plan, scan }
}

/** The rows of each series ascend. */
function piecesOf(plan: SelectPlan, scan: TableScan | null, context: SelectContext): AsyncIterable<GroupPiece> | [] {
  if (scan === null) return []
  const pieces = tablePieces(plan.refs, scan, context)
  return plan.isDescending ? reverseGroups(pieces) : pieces
}

interface Member {
  readonly field: SelectedField
  readonly plan: SelectPlan
  readonly series: TagSetGroup
}

/** The memory of a listed series. */
const MEMBER_BYTES = 400
/** One element of an array. */
const LISTED_FIELD_BYTES = 8

/** It holds no rows: it sorts the series by their groups, and reads them in that order. */
export async function* readGroups(read: Read): Chunks {
  const { selection, context } = read
  const tables = new TableMaker(selection)
  const memory = context.pace.memory.open()
  try {
    const groups = new Map<string, { labelNames: Set<string>; members: Member[] }>()
    for (const field of read.fields) {
      const { plan, scan } = await planPoints(read, [field])
      for (const series of scan?.groups ?? []) {
        memory.take(MEMBER_BYTES)
        const labels = labelsOf(field, field.tagKeys, series.values)
        const id = groupIdOf(labels, selection.groupColumns!)
        const group = groups.get(id) ?? groups.set(id, { labelNames: new Set(), members: [] }).get(id)!
        group.members.push({ field, plan, series })
        for (const name of labels.keys()) group.labelNames.add(name)
        if (context.pace.isPauseDue) await context.pace.pause()
      }
    }
    const ids = await context.pace.run(sortListInSteps([...groups.keys()], compareBytewise))
    let open: { id: string; type: SelectedField['type']; chunkOf: ChunkOf } | undefined
    for (const run of runsOf(
      ids.flatMap((id) => groups.get(id)!.members),
      ({ field }) => field,
    )) {
      const [{ field, plan }] = run
      const { type } = field
      const scan = scanOfGroups(
        plan,
        field.table,
        run.map(({ series }) => series),
        context.catalog,
      )
      for await (const { values, rows } of piecesOf(plan, scan, context)) {
        const labels = labelsOf(field, field.tagKeys, values)
        const id = groupIdOf(labels, selection.groupColumns!)
        if (open?.id !== id) {
          const { labelNames } = groups.get(id)!
          open = {
            id,
            type,
            chunkOf: tables.open(labels, { kind: 'points', values: [{ name: '_value', type }], labelNames }),
          }
        }
        if (open.type !== type) throw collision(open.type, type)
        for (const piece of rowPieces(rows, PIECE_ROWS)) yield open.chunkOf({ labels, ...piece })
      }
    }
  } finally {
    memory.release()
  }
}

/** A table has a column only for the fields that have a value in it. So its rows wait until each field has had one, or the table ends. */
export async function* readPivot(read: Read): Chunks {
  const tables = new TableMaker(read.selection)
  const memory = read.context.pace.memory.open()
  const listMemory = read.context.pace.memory.open()
  try {
    for (const fields of runsOf(read.fields, ({ table }) => table)) {
      const { plan, scan } = await planPoints(read, fields)
      // The newest rows need not have every field of their series.
      const known = plan.isDescending ? await fieldsOfSeries(read, fields, listMemory) : null
      const refs = new Map(plan.refs.map(({ name }, index) => [name, index]))
      const columnOf = (rows: Rows, { name }: SelectedField) => rows.columns[refs.get(name)!]
      const seen = new Set<SelectedField>()
      const waiting: Rows[] = []
      let chunkOf: ChunkOf | null = null
      for await (const { values, rows, isLast } of piecesOf(plan, scan, read.context)) {
        waiting.push(rows)
        for (const field of known?.get(values.join('\0')) ?? []) seen.add(field)
        for (const field of fields)
          if (!seen.has(field) && hasValue(columnOf(rows, field).validity, rows.rowCount)) seen.add(field)
        if (seen.size < fields.length && !isLast) {
          memory.take(byteCountOf(rows))
          continue
        }
        const present = fields.filter((field) => seen.has(field))
        const labels = labelsOf(fields[0], fields[0].tagKeys, values)
        labels.delete('_field')
        chunkOf ??= tables.open(labels, { kind: 'pivot', values: present })
        for (const held of waiting.splice(0)) {
          const columns = present.map((field) => columnOf(held, field))
          for (const piece of rowPieces({ ...held, columns }, pieceRows(columns.length))) yield chunkOf(piece)
        }
        memory.release()
        if (!isLast) continue
        chunkOf = null
        seen.clear()
      }
      listMemory.release()
    }
  } finally {
    memory.release()
    listMemory.release()
  }
}

/** The fields that each series has in the range, by its tag values. */
async function fieldsOfSeries(
  { selection, context, moment }: Read,
  fields: readonly SelectedField[],
  memory: MemoryShare,
) {
  const known = new Map<string, readonly SelectedField[]>()
  if (fields.length === 1) return known
  const plan = await planRouted(selectOf(fields, selection.range, { function: 'last' }), context)
  const scan = await context.pace.run(moment.scanOf(plan, fields[0]))
  for await (const { values, series } of scan === null ? [] : await computeCalls(plan, [scan], context)) {
    memory.take(MEMBER_BYTES + LISTED_FIELD_BYTES * fields.length)
    known.set(
      values.join('\0'),
      fields.filter((_, call) => series[call].count > 0),
    )
  }
  return known
}

function hasValue(validity: Uint32Array | null, rowCount: number): boolean {
  for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) return true
  return false
}
