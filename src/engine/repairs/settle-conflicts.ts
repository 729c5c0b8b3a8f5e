/** Decides between values that land on one series, time and field. The loser is taken out of its rows. */

import { groupBy } from '../domain/collections/group-by.js'
import type { Column } from '../domain/columns/column.js'
import { HyperbyteError } from '../domain/errors.js'
import type { Steps } from '../domain/work/steps.js'
import { quoteIdent } from '../influxql/print-expr.js'
import type { SeriesRows } from '../query/catalog.js'
import { placeOf } from './refusal.js'
import { allRows, countOf, forEachRow, type Mask, withValue } from './row-masks.js'

export class Conflicts {
  count = 0
  #first: { readonly timeNs: bigint; readonly place: string } | null = null

  add(rows: SeriesRows, row: number, field: string): void {
    this.count++
    const timeNs = rows.timestamps[row]
    if (this.#first !== null && this.#first.timeNs <= timeNs) return
    this.#first = { timeNs, place: `${placeOf(rows, row)}, field ${quoteIdent(field)}` }
  }

  /** Throws `invalid` if there are any. */
  refuse(): void {
    if (this.#first === null) return
    const what = this.count === 1 ? '1 conflict, at' : `${this.count} conflicts, the first at`
    throw new HyperbyteError('invalid', `${what} ${this.#first.place}; add ON CONFLICT KEEP or REPLACE`)
  }
}

interface Claim {
  readonly rows: SeriesRows
  readonly name: string
  readonly column: Column & { readonly validity: Mask }
}

/** All parts are of one series. An earlier part wins. Returns them in the same order. */
export function* settleConflicts(parts: readonly SeriesRows[], conflicts: Conflicts): Steps<readonly SeriesRows[]> {
  if (parts.length === 1) return parts
  const claims = parts.map((rows) =>
    rows.fields.map(({ name, column }): Claim => {
      const validity = withValue(allRows(rows.rowCount), column).slice()
      return { rows, name, column: { ...column, validity } }
    }),
  )
  for (const rivals of groupBy(claims.flat(), ({ name }) => name).values()) {
    if (rivals.length > 1) yield* settleField(rivals, conflicts)
  }
  return parts.map((rows, i) => ({ ...rows, fields: claims[i].map(({ name, column }) => ({ name, column })) }))
}

function* settleField(claims: readonly Claim[], conflicts: Conflicts): Steps<void> {
  const contested = repeatedTimes(claims)
  yield null
  if (contested.size === 0) return
  const winners = new Map<bigint, { readonly value: unknown; isCounted: boolean }>()
  for (const { rows, name, column } of claims) {
    forEachRow(column.validity, (row) => {
      const timeNs = rows.timestamps[row]
      if (!contested.has(timeNs)) return
      const winner = winners.get(timeNs)
      if (winner === undefined) return void winners.set(timeNs, { value: column.values[row], isCounted: false })
      if (Object.is(winner.value, column.values[row])) return
      column.validity[row >>> 5] &= ~(1 << (row & 31))
      if (winner.isCounted) return
      winner.isCounted = true
      conflicts.add(rows, row, name)
    })
    yield null
  }
}

function repeatedTimes(claims: readonly Claim[]): Set<bigint> {
  const times = new BigInt64Array(claims.reduce((sum, { column }) => sum + countOf(column.validity), 0))
  let count = 0
  for (const { rows, column } of claims) {
    forEachRow(column.validity, (row) => {
      times[count++] = rows.timestamps[row]
    })
  }
  times.sort()
  const repeated = new Set<bigint>()
  for (let i = 1; i < count; i++) if (times[i] === times[i - 1]) repeated.add(times[i])
  return repeated
}
