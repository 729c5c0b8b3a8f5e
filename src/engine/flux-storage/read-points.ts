/** Reads single points: a table for each series and field, for each group of those, or for each series with its fields side by side. */

import { compareBytewise } from '../domain/collections/compare-bytewise.js'
import { isValid } from '../domain/columns/column.js'
import { sortListInSteps } from '../domain/work/sort-in-steps.js'
import { PIECE_ROWS, pieceRows } from '../domain/work/steps.js'
import type { Chunks } from '../flux/table.js'
import { type Rows, rowPieces } from '../query/operators/rows.js'
import type { TagSetGroup } from '../query/plan/group-series.js'
import type { SelectPlan } from '../query/plan/select-plan.js'
import { scanOfGroups } from '../query/plan/table-scan.js'
import { planRouted } from '../query/run-select.js'
import { byteCountOf, tablePieces } from '../query/select/group-pieces.js'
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
    for await (const { values, rows, isLast } of scan === null ? [] : tablePieces(plan.refs, scan, read.context)) {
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
  const plan = await planRouted(selectOf(fields, selection.range, { limit }), context)
  const scan = await context.pace.run(moment.scanOf(plan, fields[0]))
  return { plan, scan }
}

interface Member {
  readonly field: SelectedField
  readonly plan: SelectPlan
  readonly series: TagSetGroup
}

/** The memory of a listed series. */
const MEMBER_BYTES = 400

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
      for await (const { values, rows } of scan === null ? [] : tablePieces(plan.refs, scan, context)) {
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
  try {
    for (const fields of runsOf(read.fields, ({ table }) => table)) {
      const { plan, scan } = await planPoints(read, fields)
      const refs = new Map(plan.refs.map(({ name }, index) => [name, index]))
      const columnOf = (rows: Rows, { name }: SelectedField) => rows.columns[refs.get(name)!]
      const seen = new Set<SelectedField>()
      const waiting: Rows[] = []
      let chunkOf: ChunkOf | null = null
      for await (const { values, rows, isLast } of scan === null ? [] : tablePieces(plan.refs, scan, read.context)) {
        waiting.push(rows)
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
    }
  } finally {
    memory.release()
  }
}

function hasValue(validity: Uint32Array | null, rowCount: number): boolean {
  for (let row = 0; row < rowCount; row++) if (isValid(validity, row)) return true
  return false
}
