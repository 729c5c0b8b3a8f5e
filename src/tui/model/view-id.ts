/** The ten views, in the order of their number keys: 1 to 9, then 0. */

export const VIEW_IDS = [
  'overview',
  'nodes',
  'replication',
  'raft',
  'data',
  'queries',
  'storage',
  'jobs',
  'log',
  'clients',
] as const

export type ViewId = (typeof VIEW_IDS)[number]

export const VIEW_TITLES: Readonly<Record<ViewId, string>> = {
  overview: 'Overview',
  nodes: 'Nodes',
  replication: 'Replication',
  raft: 'Raft',
  data: 'Data',
  queries: 'Queries',
  storage: 'Storage',
  jobs: 'Jobs',
  log: 'Events',
  clients: 'Clients',
}

export function keyOfView(view: ViewId): string {
  return String((VIEW_IDS.indexOf(view) + 1) % 10)
}

/** The views for which an InfluxDB 1.x server has data. */
export const INFLUXDB_VIEWS: ReadonlySet<ViewId> = new Set(['overview', 'data', 'queries'])
