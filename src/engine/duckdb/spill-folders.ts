/**
 * The folders of a data directory in which DuckDB puts what does not fit into memory. Each instance needs its own: all give their files
 * the same names, and would read each other's bytes without an error.
 */
export const SPILL_FOLDERS = { queries: 'tmp', writer: 'tmp.writer', spare: 'tmp.spare' } as const
