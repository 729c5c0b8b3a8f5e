/**
 * Turns the rows of a batch into columns, for code that prints them or passes them on. A few wide rows among many narrow ones would
 * make far more cells than values, so the columns come in slices of limited size.
 */

import { FieldSlots } from './field-slots.js'
import type { MeasurementBatch } from './point-batch.js'
import type { ColumnBatch, FieldColumn } from './point-columns.js'
import { RowList } from './row-list.js'

/** 8 MiB. */
const CELL_COUNT_MAX = 2 ** 20

/** The rows from `start` on. A slice has only the fields that have a value in it. */
export function* columnSlices(part: MeasurementBatch, start = 0, rowCountMax = part.rowCount): Generator<ColumnBatch> {
  const { measurement, shapes, shapeOfRow } = part
  for (let end = start; start < part.rowCount; start = end) {
    const slots = new FieldSlots()
    const rows = new RowList()
    const limit = Math.min(part.rowCount, start + rowCountMax)
    for (; end < limit && rows.rowCount * slots.fields.length < CELL_COUNT_MAX; end++) {
      const shape = shapes[shapeOfRow[end]]
      if (rows.rowCount * shape.fields.length > CELL_COUNT_MAX) break
      if (shape !== rows.shapes.at(-1)) slots.add(shape)
      rows.add(part, end)
    }
    yield {
      measurement,
      rowCount: rows.rowCount,
      series: part.series.subarray(start, end),
      timestamps: part.timestamps.subarray(start, end),
      fields: slots.fields.map(({ name, type }, i) => ({ name, ...rows.read(type, slots.slots[i]) }) as FieldColumn),
    }
  }
}

export function* allColumnSlices(parts: readonly MeasurementBatch[]): Generator<ColumnBatch> {
  for (const part of parts) yield* columnSlices(part)
}
