/**
 * In a cluster, the highest stamp decides between the rows of a point, field by field. A merge must not join what is left in one row: a
 * record that comes later may be older than some values of the point and newer than others. So each value stays in the row with the
 * stamp of its record. plan-file.ts does the same for a flush.
 */

import type { WordColumn } from '../../parquet/row-group-reader.js'
import { hasValue } from './merge-input.js'
import type { Picks } from './pick-rows.js'
import { LINK } from './plan-file.js'

/**
 * Sorts the rows of each point by stamp, and leaves out those whose values have all been replaced. Rows from before the cluster have no
 * stamp, and come first. `stamp` and `fields` are indexes of the merge's columns.
 */
export function orderByStamp(picks: Picks, stamp: number, fields: readonly number[]): Picks {
  const { groups, sources, rows, links } = picks
  if (!links.includes(LINK.sameRow)) return picks
  const stamps = groups.map((group) => group.column(stamp))
  const stampOf = (pick: number): bigint => readStamp(stamps[sources[pick]], rows[pick])
  const points: number[][] = []
  for (const [pick, link] of links.entries()) {
    if (link === LINK.newPoint) points.push([pick])
    else points.at(-1)!.push(pick)
  }
  const contested = points.filter(({ length }) => length > 1)
  for (const point of contested) point.sort((a, b) => Number(stampOf(a) - stampOf(b)))
  const wins = new Uint8Array(rows.length)
  for (const field of fields) {
    const columns = groups.map((group) => group.column(field))
    const hasField = (pick: number): boolean => hasValue(columns[sources[pick]], rows[pick])
    for (const point of contested) {
      const winner = point.findLast(hasField)
      if (winner !== undefined) wins[winner] = 1
    }
  }
  const ordered: Picks = { groups, sources: [], rows: [], links: [] }
  for (const point of points) {
    let before = -1
    for (const pick of point) {
      if (point.length > 1 && wins[pick] === 0) continue
      ordered.sources.push(sources[pick])
      ordered.rows.push(rows[pick])
      ordered.links.push(before < 0 ? LINK.newPoint : stampOf(before) === stampOf(pick) ? LINK.sameRow : LINK.newStamp)
      before = pick
    }
  }
  return ordered
}

function readStamp(column: WordColumn | null, row: number): bigint {
  if (!hasValue(column, row)) return 0n
  return (BigInt(column!.halves[2 * row + 1]) << 32n) | BigInt(column!.halves[2 * row] >>> 0)
}
