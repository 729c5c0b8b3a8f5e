/** What queries may read of the engine's state. */

import type { EngineState } from './engine-state.js'
import { BCRYPT_LEVEL, CALENDAR_LEVEL, SCRAM_LEVEL, VIEWS_LEVEL } from './metadata/meta-state.js'
import { withNumbers } from './metadata/shard-numbers.js'
import type { Catalog } from './query/catalog.js'

export function makeCatalog(state: EngineState): Catalog {
  const hasLevel = (level: number): boolean => state.options.agreement === undefined || (state.meta.level ?? 0) >= level
  return {
    get meta() {
      return state.meta
    },
    get isScramStored() {
      return state.options.isScramWanted === true && hasLevel(SCRAM_LEVEL)
    },
    get isBcryptStored() {
      return hasLevel(BCRYPT_LEVEL)
    },
    get isCalendarStored() {
      return hasLevel(CALENDAR_LEVEL)
    },
    get viewRefusal() {
      if (state.options.clickhouse)
        return 'materialized views need storage = parquet; with ClickHouse, use a continuous query'
      if (hasLevel(VIEWS_LEVEL)) return null
      return 'materialized views need a newer version on all nodes of the cluster; finish the upgrade first'
    },
    database: (name) => state.database(name),
    seriesTable: (database) => state.runtime(database).seriesTable,
    seriesIndex: (database) => state.runtime(database).seriesIndex,
    measurementsOf: (database, retentionPolicy) => state.runtime(database).fieldTypes.measurementsOf(retentionPolicy),
    fieldTypes: (table, range) =>
      state.runtime(table.database).fieldTypes.typesIn(table.retentionPolicy, table.measurement, range),
    tableFacts: (table, range) => ({
      isInClickHouse: state.options.clickhouse !== undefined,
      shardGroupCount: state
        .runtime(table.database)
        .fieldTypes.shardGroupCount(table.retentionPolicy, table.measurement, range),
      ...state.storage.reader.sourceCounts(table, range),
    }),
    shardGroups: (database, retentionPolicy) => state.shardGroups.ofPolicy(database, retentionPolicy),
    numberedShardGroups: (database, retentionPolicy) => {
      const groups = state.shardGroups.ofPolicy(database, retentionPolicy)
      return state.hasStamps ? withNumbers(groups, state.meta) : groups
    },
    get scanner() {
      return state.rows.reader
    },
  }
}
