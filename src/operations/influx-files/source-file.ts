/** A file below the source of a copy, and what it is to InfluxDB. */

export interface SourceFile {
  readonly path: string
  /**
   * `archive`: one shard of a backup. `listing`: a manifest, or the meta file of a legacy backup. `unopened`: any other tar,
   * or a broken link.
   */
  readonly kind: 'tsm' | 'wal' | 'archive' | 'listing' | 'unopened' | 'unreadable'
}
