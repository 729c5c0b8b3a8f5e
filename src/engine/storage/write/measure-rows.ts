/** Encodes rows as one Parquet file, only to learn its size. */

import type { MeasurementBatch } from '../../domain/points/point-batch.js'
import { ALL_TIME } from '../../domain/time-range.js'
import { MemtableTable } from '../../memtable/memtable-table.js'
import { NewestTimes } from '../../memtable/newest-times.js'
import { type RowsContext, type TableRows, writeRows } from './write-rows.js'

export async function measureRows(
  names: Pick<TableRows, 'table' | 'seriesTable'>,
  parts: readonly MeasurementBatch[],
  options: Pick<RowsContext, 'compression' | 'pause'>,
): Promise<{ readonly dataBytes: number; readonly footerBytes: number }> {
  const size = { dataBytes: 0, footerBytes: 0 }
  if (parts.length === 0) return size
  const rows = new MemtableTable(new NewestTimes(0n), 0)
  for (const part of parts) rows.append(part)
  const placeBytes = async (_path: string, pieces: readonly Uint8Array[]): Promise<void> => {
    size.footerBytes = pieces.at(-1)!.length
    size.dataBytes = pieces.reduce((sum, { length }) => sum + length, 0) - size.footerBytes
  }
  const context: RowsContext = {
    isHurried: () => false,
    newFiles: { placeBytes },
    origin: { merged: [] },
    nextFile: () => ({ id: 0, path: '', absolute: '' }),
    ...options,
  }
  await writeRows(context, { rows, hidden: [], shardGroups: [ALL_TIME], ...names })
  return size
}
