/** The queries with which a backfill reads a server. InfluxDB 1.x and HyperbyteDB take InfluxQL, and InfluxDB 3 takes SQL. */

import type { HttpClient } from '../../client/http-client.ts'
import { listOwnDatabases } from '../../client/list-schema.ts'
import type { PointColumns } from '../../engine/client.ts'
import { INFLUXQL_COUNTER, type ValueCounter } from '../rows/cut-range.ts'
import { type PatientReading, readRowsOnce } from '../rows/read-rows-once.ts'
import type { BackfillPlan } from './backfill-plan.ts'
import { type DiscoverOptions, discoverSource } from './discover-source.ts'

export interface ServerReader extends ValueCounter {
  readonly kind: 'influxql' | 'influxdb3'
  /** Aborts when the server has restarted, if its responses cannot be trusted after that. */
  readonly restarted?: AbortSignal
  listDatabases(): Promise<string[]>
  discover(options: DiscoverOptions): Promise<BackfillPlan>
  /** Yields each row once, also if a query is repeated. */
  readRows(reading: ServerReading): AsyncIterable<PointColumns>
}

interface ServerReading extends PatientReading {
  /** The range has no more values than a slice of a run. */
  readonly isCut: boolean
  readonly onInfinite: (line: string) => void
}

export function influxqlReader(client: HttpClient): ServerReader {
  return {
    ...INFLUXQL_COUNTER,
    kind: 'influxql',
    listDatabases: () => listOwnDatabases(client),
    discover: (options) => discoverSource(client, options),
    readRows: readRowsOnce,
  }
}
