/** The rows for materialized views. Each compares our server with itself. */
import type { ViewsResult } from '../measure-views.js'
import { atMost, faster, hundredth, limited, type Row, rate, tenth } from './row.js'

export function viewRows(views: ViewsResult | undefined): Row[] {
  if (views === undefined) return []
  const [intoSeconds, viewSeconds] = views.historySeconds
  return [
    limited('home: SELECT INTO and the history of a view: s', views.historySeconds, tenth),
    atMost('  view to SELECT INTO', viewSeconds / intoSeconds, 3, hundredth),
    faster('writes without and beside that history: rows per second', views.besideRowsPerSecond, rate, 0.7),
    faster('ingest in time order, without and with a view: rows per second', views.ingestRowsPerSecond, rate, 0.9),
  ]
}
