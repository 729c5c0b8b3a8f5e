/** All views by name, and the table on the screen, filtered and sorted. */

import { matchesFilter, parseFilter } from '../model/filter.ts'
import { type DisplayTable, type Row, sortRows } from '../model/table.ts'
import { FRESH_LOOK, type TableLook, type TopState, tableKeyOf } from '../model/top-state.ts'
import { INFLUXDB_VIEWS, type ViewId } from '../model/view-id.ts'
import { clientsView } from './clients.ts'
import { dataView } from './data.ts'
import { jobsView } from './jobs.ts'
import { logView } from './log.ts'
import { nodesView } from './nodes.ts'
import { overviewView } from './overview.ts'
import { queriesView } from './queries.ts'
import { raftView } from './raft.ts'
import { replicationView } from './replication.ts'
import { storageView } from './storage.ts'
import type { View, ViewAction } from './view.ts'

export const VIEWS: Readonly<Record<ViewId, View>> = {
  overview: overviewView,
  nodes: nodesView,
  replication: replicationView,
  raft: raftView,
  data: dataView,
  queries: queriesView,
  storage: storageView,
  jobs: jobsView,
  log: logView,
  clients: clientsView,
}

export interface ShownTable {
  readonly table: DisplayTable
  readonly rows: readonly Row[]
  /** Number of rows before the filter. */
  readonly rowCount: number
  readonly look: TableLook
  /** -1 when there are no rows. */
  readonly selectedIndex: number
}

export function lookOf(state: TopState): TableLook {
  return state.looks[tableKeyOf(state.view, state.crumbs, state.queryTable)] ?? FRESH_LOOK
}

export function allowedActions({ view, settings }: TopState): readonly ViewAction[] {
  return VIEWS[view].actions.filter(({ isReading }) => isReading || !settings.isReadOnly)
}

/** A text when this server has no data for the view, else null. */
export function missingText({ sample, view }: TopState): string | null {
  if (sample?.product !== 'influxdb' || INFLUXDB_VIEWS.has(view)) return null
  return `this is InfluxDB ${sample.version}, so top can show only the views 1, 5 and 6`
}

export function shownTable(state: TopState): ShownTable {
  const table = VIEWS[state.view].table(state)
  const look = lookOf(state)
  if (missingText(state) !== null) return { table, rows: [], rowCount: 0, look, selectedIndex: -1 }
  const filter = parseFilter(look.filter)
  const kept = filter.length === 0 ? table.rows : table.rows.filter((row) => matchesFilter(filter, row))
  const rows = table.isText ? kept : sortRows(kept, look.sort)
  return { table, rows, rowCount: table.rows.length, look, selectedIndex: indexOfSelected(rows, look, table.isText) }
}

/** The index of the selected row, which may have moved. When it no longer exists, the row in its place is selected. */
function indexOfSelected(rows: readonly Row[], { selectedId, index }: TableLook, isText: boolean): number {
  const found = isText || selectedId === '' ? -1 : rows.findIndex(({ id }) => id === selectedId)
  return found !== -1 ? found : Math.max(-1, Math.min(index, rows.length - 1))
}
