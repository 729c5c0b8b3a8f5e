import path from 'node:path'

/** The folder of a data directory that has the Parquet files. Their paths in the registry are relative to it. */
export function dataFolderOf(dataDir: string): string {
  return path.join(dataDir, 'data')
}
