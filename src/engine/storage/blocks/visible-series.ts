/**
 * Finds the series of a file that are still visible after deletes, and whether there are any. The list of the file's
 * series is enough for this, without reading rows. Only series of which some times are hidden need a read.
 */

import { ALL_TIME, isInside } from '../../domain/time-range.js'
import { coversSpan, hidesSeries, touchesSpan } from '../../domain/tombstone.js'
import type { Duckdb } from '../../duckdb/duckdb.js'
import { type FileSource, spanOf } from '../source-set.js'
import { compileRelation } from '../sql/compile-relation.js'
import type { FileReader } from './file-reader.js'
import { searchIds } from './series-runs.js'

/** A search in the list takes as long as about this many steps through it. */
const SEARCH_STEPS = 16

/**
 * Adds those of `candidates` that have visible rows in the file to `found`. Skips series that are in `found` already.
 */
export async function findVisibleSeries(
  reader: FileReader,
  duckdb: Duckdb,
  source: FileSource,
  candidates: ReadonlySet<bigint>,
  found: Set<bigint>,
): Promise<void> {
  const { file } = source
  const hidden = source.hidden.filter((tombstone) => touchesSpan(tombstone, spanOf(source)))
  const whole = hidden.filter((tombstone) => coversSpan(tombstone, spanOf(source)))
  const unsure: bigint[] = []
  for (const id of membersAmong((await reader.seriesIds(file)).ids, candidates)) {
    if (found.has(id) || whole.some((tombstone) => hidesSeries(tombstone, id))) continue
    if (hidden.some((tombstone) => hidesSeries(tombstone, id))) unsure.push(id)
    else found.add(id)
  }
  if (unsure.length > 0) for (const id of await seriesWithRows(duckdb, source, unsure)) found.add(id)
}

/** Reads the file, and returns those of `ids` that have visible rows. */
export async function seriesWithRows(duckdb: Duckdb, source: FileSource, ids: readonly bigint[]): Promise<bigint[]> {
  const found: bigint[] = []
  const set = { sources: [source], dirtySpans: [] }
  const sql = `SELECT DISTINCT _series FROM (${compileRelation(set, [], ALL_TIME, `_series IN (${ids.join(', ')})`)})`
  for await (const { rowCount, columns } of duckdb.stream(sql, [], ['unsigned'], null)) {
    for (let row = 0; row < rowCount; row++) found.push((columns[0].values as BigUint64Array)[row])
  }
  return found
}

/** Whether the table has a row in the file that is not hidden. `isOwn` knows its series. */
export async function hasVisibleRows(
  reader: FileReader,
  duckdb: Duckdb,
  source: FileSource,
  isOwn: (id: bigint) => boolean,
): Promise<boolean> {
  const span = spanOf(source)
  const hidden = source.hidden.filter((tombstone) => touchesSpan(tombstone, span))
  if ([span.minNs, span.maxNs].some((timeNs) => !hidden.some(({ range }) => isInside(range, timeNs)))) return true
  if (hidden.every(({ seriesIds }) => seriesIds !== null)) {
    const { ids } = await reader.seriesIds(source.file)
    if (ids.some((id) => !hidden.some((tombstone) => hidesSeries(tombstone, id)) && isOwn(id))) return true
    if (hidden.every((tombstone) => coversSpan(tombstone, span))) return false
  }
  const set = { sources: [source], dirtySpans: [] }
  const sql = `SELECT _series FROM (${compileRelation(set, [], ALL_TIME, '')}) LIMIT 1`
  for await (const { rowCount } of duckdb.stream(sql, [], ['unsigned'], null)) if (rowCount > 0) return true
  return false
}

function membersAmong(ids: BigUint64Array, candidates: ReadonlySet<bigint>): bigint[] {
  if (candidates.size * SEARCH_STEPS < ids.length) return [...candidates].filter((id) => searchIds(ids, id) >= 0)
  const members: bigint[] = []
  for (let i = 0; i < ids.length; i++) if (candidates.has(ids[i])) members.push(ids[i])
  return members
}
