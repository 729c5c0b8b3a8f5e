/**
 * Copies the rows of a memtable table that no delete has hidden. A flush writes the copy when deletes have hidden many series.
 * Otherwise it would decode the tags of all these series, and send them and their rows to DuckDB only to leave them out.
 */

import type { FieldColumn } from '../../domain/points/point-batch.js'
import { selectRows } from '../../domain/points/select-rows.js'
import { isInside } from '../../domain/time-range.js'
import { hidesSeries } from '../../domain/tombstone.js'
import { PIECE_ROWS, type Steps } from '../../domain/work/steps.js'
import { MemtableTable } from '../../memtable/memtable-table.js'
import { NewestTimes } from '../../memtable/newest-times.js'
import type { FlushTask } from './flush-task.js'

/** The copy keeps the order of arrival. */
export function* copyVisibleRows({ table, rows, hidden, seriesTable }: FlushTask): Steps<MemtableTable> {
  const copy = new MemtableTable(new NewestTimes(0n), 0)
  for (const { firstRow, rowCount, series, timestamps, columns } of rows.chunks) {
    const fields = columns.flatMap((column, i) =>
      column ? ({ name: rows.fields[i].name, ...column } as FieldColumn) : [],
    )
    const chunk = { measurement: table.measurement, rowCount, series, timestamps, fields }
    for (let from = 0; from < rowCount; from += PIECE_ROWS) {
      const visible: number[] = []
      for (let row = from; row < Math.min(rowCount, from + PIECE_ROWS); row++) {
        const id = seriesTable.idOf(series[row])
        const isHidden = hidden.some(
          ({ tombstone, rowCount: hiddenCount }) =>
            firstRow + row < hiddenCount && hidesSeries(tombstone, id) && isInside(tombstone.range, timestamps[row]),
        )
        if (!isHidden) visible.push(row)
      }
      if (visible.length > 0) copy.append(selectRows(chunk, Uint32Array.from(visible)))
      yield null
    }
  }
  // The copy knows nothing of earlier memtables.
  copy.late = rows.late
  return copy
}
