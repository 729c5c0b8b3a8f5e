/** A table: a measurement in a retention policy of a database. The key is unambiguous for any names. */

export interface TableName {
  readonly database: string
  readonly retentionPolicy: string
  readonly measurement: string
}

export function tableKey(table: TableName): string {
  return JSON.stringify([table.database, table.retentionPolicy, table.measurement])
}

/** Tables of one database. An empty policy or measurement stands for all. */
export type TableScope = TableName

/** The files that the small tables of a policy share belong to a table of their own. No measurement has its name. */
export function sharedTableOf({ database, retentionPolicy }: Omit<TableName, 'measurement'>): TableName {
  return { database, retentionPolicy, measurement: '' }
}

/** What output shows as the measurement of a shared table. */
export const SHARED_LABEL = '(shared)'

export function shownMeasurement({ measurement }: Pick<TableName, 'measurement'>): string {
  return measurement || SHARED_LABEL
}
