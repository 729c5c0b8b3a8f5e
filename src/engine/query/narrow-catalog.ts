/**
 * The catalog of one request whose token has a tag: the databases as if they had only the allowed series. Queries get each series from
 * the catalog's index, and storage reads only the series that it is given. So this is the only check of reads.
 *
 * Each member is written out, so that a new one does not compile until somebody has decided what such a token may see of it.
 */

import type { FieldType } from '../domain/field-type.js'
import type { AllowedTag } from '../metadata/series/allowed-tag.js'
import { NarrowedIndex } from '../metadata/tag-index/narrowed-index.js'
import type { SeriesIndex } from '../metadata/tag-index/series-index.js'
import type { Catalog } from './catalog.js'

const NO_FIELDS: ReadonlyMap<string, ReadonlySet<FieldType>> = new Map()

/** Without a tag, returns `whole`. The result must not outlive its request. */
export function narrowCatalog(whole: Catalog, tag: AllowedTag | undefined): Catalog {
  if (tag === undefined) return whole
  // A database that is dropped and created again has another index.
  const indexes = new Map<SeriesIndex, NarrowedIndex>()
  const seriesIndex = (database: string): NarrowedIndex =>
    indexes.getOrInsertComputed(
      whole.seriesIndex(database),
      (index) => new NarrowedIndex(index, whole.seriesTable(database), tag),
    )
  // SHOW statements ask again for each measurement. The whole list is another array after each change.
  const lists = new Map<readonly string[], readonly string[]>()
  return {
    isNarrowed: true,
    seriesIndex,
    measurementsOf: (database, policy) => {
      const index = seriesIndex(database)
      return lists.getOrInsertComputed(whole.measurementsOf(database, policy), (names) =>
        names.filter((name) => index.hasMeasurement(name)),
      )
    },
    fieldTypes: (table, range) =>
      seriesIndex(table.database).hasMeasurement(table.measurement) ? whole.fieldTypes(table, range) : NO_FIELDS,

    // These take ordinals, which come from the index.
    seriesTable: whole.seriesTable,
    get scanner() {
      return whole.scanner
    },

    // It counts the rows of all series. Plans use it as an estimate, and only EXPLAIN shows it.
    tableFacts: whole.tableFacts,

    // These know no series.
    get meta() {
      return whole.meta
    },
    get instanceId() {
      return whole.instanceId
    },
    isScramStored: whole.isScramStored,
    viewRefusal: whole.viewRefusal,
    rollupRefusal: whole.rollupRefusal,
    checkRollupRoom: whole.checkRollupRoom,
    trustedNowNs: whole.trustedNowNs,
    deletedWhileDropped: whole.deletedWhileDropped,
    rollupsOf: whole.rollupsOf,
    database: whole.database,
    shardGroups: whole.shardGroups,
    numberedShardGroups: whole.numberedShardGroups,
  }
}
