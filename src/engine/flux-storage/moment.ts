/**
 * Keeps the tables of one source as they were when its read began. Flux has a table for each field, so one measurement takes several
 * SELECTs. They share a snapshot of the rows, the types of the fields, and the list of series.
 */

import { HyperbyteError } from '../domain/errors.js'
import { ALL_TIME, type TimeRange } from '../domain/time-range.js'
import type { Steps } from '../domain/work/steps.js'
import type { SeriesIndex } from '../metadata/tag-index/series-index.js'
import type { Catalog } from '../query/catalog.js'
import type { TagSetGroup } from '../query/plan/group-series.js'
import type { SelectPlan } from '../query/plan/select-plan.js'
import { planTableScan, scanOfGroups, type TableScan } from '../query/plan/table-scan.js'
import { tableIn } from '../query/rollups/rollup.js'
import type { ScanSnapshot, TableName } from '../query/scan.js'
import type { SelectContext } from '../query/select-context.js'
import { runsOf, type SelectedField } from './selection.js'

export class Moment {
  /** For the SELECTs of the source. */
  readonly context: SelectContext
  readonly #current: Catalog
  readonly #snapshot: ScanSnapshot | undefined
  /** The tables whose later scans need the current index or rows, each with its series at the first scan. */
  readonly #exposed = new Map<TableName, Uint32Array | null>()
  #listed: { readonly key: string; readonly groups: readonly TagSetGroup[] } | null = null

  constructor(context: SelectContext) {
    const { catalog } = context
    this.#current = catalog
    this.#snapshot = catalog.scanner.openSnapshot?.()
    const fixed = {
      scanner: { value: this.#snapshot?.scanner ?? catalog.scanner },
      fieldTypes: { value: rememberTypes(catalog) },
      seriesIndex: { value: (database: string) => neverEmpty(catalog.seriesIndex(database)) },
    }
    this.context = { ...context, catalog: Object.create(catalog, fixed) }
  }

  /** False for ClickHouse. */
  get canPin(): boolean {
    return this.#snapshot !== undefined
  }

  /** A table with one field takes one scan, which pins its rows by itself. So it needs a pin only if the read begins later. */
  *pin(fields: readonly SelectedField[], range: TimeRange, when: 'read-now' | 'read-later'): Steps<void> {
    for (const own of runsOf(fields, ({ table }) => table)) {
      if (own.length === 1 && when === 'read-now') continue
      const [{ table, selectKey }] = own
      const isListedOnce = when === 'read-now' && own.every((field) => field.selectKey === selectKey)
      if (!isListedOnce || !this.canPin) this.#exposed.set(table, null)
      this.#snapshot?.pin(table, range)
      for (const rollup of this.context.catalog.rollupsOf(table.database, table.retentionPolicy))
        if (range.startNs < rollup.seamNs) this.#snapshot?.pin(tableIn(rollup, table), ALL_TIME)
      yield null
    }
  }

  /** Plans the scan of a SELECT of this field. Its groups ascend, and the next field may share them. Throws `unavailable`. */
  *scanOf(plan: SelectPlan, field: SelectedField): Steps<TableScan | null> {
    const { catalog, request } = this.context
    // A plan finds its rollups by its own object for the table.
    const table = plan.tables[0]?.[0] ?? field.table
    const key = [field.selectKey, ...plan.dimensions].join('\0')
    const listed = this.#listed?.key === key ? this.#listed.groups : null
    if (listed === null || !this.canPin) this.#requireSameSeries(field.table)
    if (listed !== null) return scanOfGroups(plan, table, listed, catalog)
    const scan = yield* planTableScan({ ...plan, isDescending: false }, table, catalog, request.limits)
    if (scan === null) return null
    this.#listed = { key, groups: scan.groups }
    return plan.isDescending ? scanOfGroups(plan, table, scan.groups, catalog) : scan
  }

  /** Idempotent. */
  close(): void {
    this.#snapshot?.release()
  }

  /** The index has no snapshot. A later field would silently lack the series that have left it. */
  #requireSameSeries(table: TableName): void {
    const first = this.#exposed.get(table)
    if (first === undefined) return
    const index = this.#current.seriesIndex(table.database)
    if (first === null) this.#exposed.set(table, index.ordinalsOf(table.measurement).slice())
    else if (!first.every((ordinal) => index.has(ordinal)))
      throw new HyperbyteError(
        'unavailable',
        `series of ${table.measurement} were deleted while the script read them; try again`,
      )
  }
}

function rememberTypes(catalog: Catalog): Catalog['fieldTypes'] {
  const known = new Map<string, ReturnType<Catalog['fieldTypes']>>()
  return (table, range) => {
    const key = `${range.startNs} ${range.endNs} ${table.retentionPolicy}\0${table.measurement}`
    return known.get(key) ?? known.set(key, catalog.fieldTypes(table, range)).get(key)!
  }
}

/** A plan finds no fields in a measurement without series. But the snapshot still has the rows of a dropped one. */
function neverEmpty(index: SeriesIndex): SeriesIndex {
  const seriesCount = (measurement: string) => Math.max(1, index.seriesCount(measurement))
  return new Proxy(index, {
    get(_, name: keyof SeriesIndex) {
      const member = index[name]
      if (name === 'seriesCount') return seriesCount
      return typeof member === 'function' ? member.bind(index) : member
    },
  })
}
