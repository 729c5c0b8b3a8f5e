/** How a directory arranges its Parquet files: small measurements share files, or each has its own. See docs/internals/formats/parquet.md. */
export type Layout = 'shared' | 'per-measurement'
