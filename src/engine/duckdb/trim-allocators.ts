import { callLibc } from '../domain/work/call-libc.js'
import { createDuckdb, isDuckdbLoaded } from './duckdb-library.js'

/**
 * Makes the allocators of the process return their free pages to the system. glibc keeps every page below its highest allocation until
 * `malloc_trim`, which Node never calls. DuckDB calls it, and purges its own jemalloc, whenever an instance closes.
 */
export async function trimAllocators(): Promise<void> {
  if (isDuckdbLoaded()) (await createDuckdb(1)).closeSync()
  else callLibc('malloc_trim', 0n)
}
