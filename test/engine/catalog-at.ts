import type { Catalog } from '../../src/engine/query/catalog.js'
import { makeCatalog } from '../../src/engine/requests/make-catalog.js'
import { EngineMetadata } from '../../src/engine/state/engine-metadata.js'

/** The catalog of an empty engine with these options, whose cluster speaks this version of the protocol. */
export function catalogAt(options: object, level?: number): Catalog {
  const metadata = new EngineMetadata({ nowNs: () => 0n, monotonicMs: () => 0, ...options } as never, null as never)
  metadata.meta = { ...metadata.meta, ...(level !== undefined && { level }) }
  return makeCatalog(metadata, { refusals: null } as never)
}
