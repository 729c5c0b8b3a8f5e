/** How new files are compressed. Each column chunk names its codec, so files of all settings are read side by side. */

export interface Compression {
  readonly codec: 'zstd' | 'snappy'
  /** Of Zstandard. A writer that is short of time uses a lower one. */
  readonly level: number
}

/** 7 % smaller than with level 3, for 9 % more time in COPY. Higher levels take 45 % more time for 15 %. */
export const DEFAULT_COMPRESSION: Compression = { codec: 'zstd', level: 9 }
