/**
 * The folders of a data directory in which DuckDB puts what does not fit into memory. Each instance needs its own: all give their files
 * the same names, and would read each other's bytes without an error. Only earlier versions use `retired`.
 */
export const SPILL_FOLDERS = { queries: 'tmp', background: 'tmp.writer', retired: 'tmp.spare' } as const
