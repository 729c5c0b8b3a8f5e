/** The folders of a data directory that serve cold files. All that they have can be fetched again. */
export const COLD_FOLDERS = { cache: 'cache', indexes: 'cold', copies: 'tmp.cold' } as const
