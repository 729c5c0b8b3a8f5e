/** Checks that the rows of a file are sorted by series and time, and that only `repeats` has several of one point. Reads two whole columns. */

import type { Duckdb } from '../../duckdb/duckdb.js'
import { readParquetSql } from '../../duckdb/literal-path.js'
import type { FileEntry } from '../../registry/file-entry.js'

/** Returns null when they are, else a sentence about the first fault. */
export async function findDisorder(duckdb: Duckdb, file: FileEntry, path: string): Promise<string | null> {
  const sql = `SELECT _series, epoch_ns(time) FROM ${readParquetSql([path])}`
  const { repeats } = file
  const isRepeated = (at: bigint): boolean => repeats !== undefined && repeats.minNs <= at && at <= repeats.maxNs
  let row = 0
  let series = 0n
  let timeNs = 0n
  for await (const { rowCount, columns } of duckdb.stream(sql, [], ['unsigned', 'integer'], null)) {
    const seriesIds = columns[0].values as BigUint64Array
    const times = columns[1].values as BigInt64Array
    for (let i = 0; i < rowCount; i++) {
      const isLater = times[i] > timeNs || (times[i] === timeNs && isRepeated(timeNs))
      const isInPlace = row === 0 || seriesIds[i] > series || (seriesIds[i] === series && isLater)
      if (!isInPlace) return `row ${row} of the Parquet file ${file.path} is out of order`
      series = seriesIds[i]
      timeNs = times[i]
      row++
    }
  }
  return row === file.rowCount ? null : `the Parquet file ${file.path} has ${row} rows instead of ${file.rowCount}`
}
