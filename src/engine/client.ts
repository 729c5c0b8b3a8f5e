/**
 * The engine's entry for code that only talks to a server: errors, columns, times and quoting.
 * It loads no storage and no library. `index.ts` is the entry to the whole engine.
 */

export { addToGroup } from './domain/collections/add-to-group.js'
export { ByteWriter } from './domain/collections/byte-writer.js'
export { pushAll } from './domain/collections/push-all.js'
export { upsert } from './domain/collections/upsert.js'
export { isValid, setValid, validityWordCount } from './domain/columns/column.js'
export { takeTimes, takeValues } from './domain/columns/take-values.js'
export { silentNodesWarning } from './domain/consistency.js'
export { makeDirectory, makeDirectorySync } from './domain/disk/make-directory.js'
export { FileDraft, followLink, replaceFile, replaceFileSync } from './domain/disk/replace-file.js'
export { SWITCH_RECORD } from './domain/disk/switch-names.js'
export { assert, HyperbyteError } from './domain/errors.js'
export type { FieldType } from './domain/field-type.js'
export type { FieldColumn, PointColumns, TagSet } from './domain/points/point-columns.js'
export { escapeKey, fieldsSpeller, spellFloat, spellKey, spellSeries } from './domain/points/spell-line.js'
export { coarsenRanges, rangeSetOf, subtractRanges as subtractRangeSet } from './domain/range-set.js'
export { decodeSnappy, encodeSnappy, startsWithSnappy } from './domain/snappy.js'
export { SHARED_LABEL } from './domain/table-name.js'
export { csvQuoter, quoteCsv, quoteGoCsv } from './domain/text/quote-csv.js'
export { quoteGoJson } from './domain/text/quote-go-json.js'
export { shell } from './domain/text/shell.js'
export { listFirst, shorten } from './domain/text/shorten.js'
export { suggestName } from './domain/text/suggest-name.js'
export {
  ALL_TIME,
  earlier,
  floorToInterval,
  intersection,
  later,
  rangeAround,
  type TimeRange,
} from './domain/time-range.js'
export { NANOSECONDS_PER, printInUnits, secondsPer, type TimeUnit } from './domain/time-units.js'
export { eachAtOnce } from './domain/work/each-at-once.js'
export { quoteIdentifier as quoteSqlName, quoteString as quoteSqlString } from './duckdb/quote-sql.js'
export { canRunDuckdb, requireProcessor } from './duckdb/require-processor.js'
export {
  AnnotatedCsvReader,
  type Annotations,
  type CsvColumn,
  type CsvItem,
  csvColumnsOf,
} from './flux/csv/annotated-csv.js'
export { quoteString as quoteFluxString } from './flux/syntax/quote-string.js'
export { formatDuration } from './influxql/duration.js'
export {
  formatTime,
  isQuotable,
  printExpr,
  quoteIdent,
  quoteName,
  quoteString as quoteText,
} from './influxql/print-expr.js'
export { varRefsOf, walkExpr } from './influxql/walk-expr.js'
export { ORGANIZATION_ID, UNNAMED_ORGANIZATION } from './metadata/buckets/bucket-state.js'
export { METADATA_SHARE, PROGRAM_BYTES } from './metadata/metadata-room.js'
export { nameSqlColumns } from './sql-query/column-names.js'
export { heartbeatKeyOf } from './tier/bucket-keys.js'
export { type ObjectFault, type ObjectStore, ObjectStoreError } from './tier/tier-options.js'

/** The parser needs the library RE2, so it loads with its first use. */
export async function loadParser() {
  return (await import('./influxql/parse-query.js')).parseQuery
}
export { INT64_MAX } from './domain/integer-limits.js'
export { NEW_NAMES_MAX } from './domain/points/field-limit.js'
export { DAY_MS, DAY_NS, HOUR_MS, HOUR_NS, MINUTE_MS, NS_PER_MS, SECOND_NS, WEEK_NS } from './domain/time-units.js'
