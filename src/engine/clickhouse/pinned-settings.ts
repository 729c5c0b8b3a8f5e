/** The settings that go with every statement, so that a profile of the user cannot change a result. ClickHouse 25.8 must know each. */

const OVERFLOW_MODES = ['read', 'result', 'timeout', 'group_by', 'sort', 'set', 'join', 'distinct', 'transfer']

/** ClickHouse applies these to the result of every SELECT. */
export const WHOLE_RESULT = { limit: 0, offset: 0, extremes: 0, additional_result_filter: '' }

export const PINNED_SETTINGS = {
  ...WHOLE_RESULT,
  // A table shows all rows that are not deleted.
  additional_table_filters: '{}',
  apply_deleted_mask: 1,
  final: 0,
  // The other modes can lose rows: docs/internals/decisions/deletes-in-clickhouse.md.
  lightweight_delete_mode: 'alter_update',
  // Names, types and aggregates have their default meaning.
  aggregate_functions_null_for_empty: 0,
  empty_result_for_aggregation_by_empty_set: 0,
  distributed_group_by_no_merge: 0,
  count_distinct_implementation: 'uniqExact',
  prefer_column_name_to_alias: 0,
  data_type_default_nullable: 0,
  cast_keep_nullable: 0,
  join_use_nulls: 0,
  // A limit or a missing shard is an error, never a smaller answer.
  ...Object.fromEntries(OVERFLOW_MODES.map((kind) => [`${kind}_overflow_mode`, 'throw'])),
  read_overflow_mode_leaf: 'throw',
  timeout_overflow_mode_leaf: 'throw',
  skip_unavailable_shards: 0,
  optimize_skip_unused_shards: 0,
  use_query_cache: 0,
  use_query_condition_cache: 0,
  // Writes and reads use the same replica while it lives.
  load_balancing: 'in_order',
  // A replica that lacks rows is passed over. ClickHouse counts whole seconds, so 1 would also pass over replicas that are up to date.
  max_replica_delay_for_distributed_queries: 2,
  fallback_to_stale_replicas_for_distributed_queries: 0,
  http_write_exception_in_output_format: 0,
  max_query_size: 2 ** 26,
  max_ast_elements: 2 ** 24,
  max_expanded_ast_elements: 2 ** 24,
}
