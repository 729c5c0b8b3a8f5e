/** InfluxQL on a simulated node. The model of the files has no scans, so a SELECT must name a measurement without rows. */

import type { EngineState } from '../../src/engine/engine-state.js'
import { type Agreement, type Consistency, Ending, HyperbyteError } from '../../src/engine/index.js'
import { QueryShapes } from '../../src/engine/influxql/query-shapes.js'
import type { MetadataChanges } from '../../src/engine/metadata-changes.js'
import type { Catalog, CatalogWriter } from '../../src/engine/query/catalog.js'
import { RunningQueries } from '../../src/engine/query/running-queries.js'
import { runQuery } from '../../src/engine/run-influxql.js'

interface NodeParts {
  readonly member: Agreement
  readonly state: EngineState
  readonly catalog: Catalog
  readonly changes: MetadataChanges
}

const NO_LIMITS = { maxSelectPoint: 0, maxSelectSeries: 0, maxSelectBuckets: 0, maxRowLimit: 0, timeoutMs: 0 }

/** Throws the error of the statement. */
export async function runStatement(
  { member, state, catalog, changes }: NodeParts,
  text: string,
  consistency?: Consistency,
): Promise<void> {
  const request = {
    text,
    database: 'db',
    retentionPolicy: '',
    params: null,
    isReadOnlyContext: false,
    nowNs: 0n,
    limits: NO_LIMITS,
    authorizer: null,
    consistency,
    signal: new Ending(),
  }
  const events = runQuery(request, {
    agreement: member,
    catalog,
    writer: { applyMeta: (command) => changes.propose(command) } as CatalogWriter,
    queries: new RunningQueries(state.options.monotonicMs, state.queryMemory),
    shapes: new QueryShapes(),
    randomBytes: state.options.randomBytes,
  })
  for await (const event of events) {
    if (event.kind === 'statement-end' && event.error !== null) {
      throw new HyperbyteError(event.errorCode ?? 'invalid', event.error)
    }
  }
}
