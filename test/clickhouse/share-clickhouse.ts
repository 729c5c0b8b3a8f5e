/** Starts two shards for all tests, unless HYPERBYTE_TEST_CLICKHOUSE names the servers of another ClickHouse. */

import { CLUSTER, LocalClickHouse } from './local-clickhouse.js'

export default async function shareClickHouse(): Promise<() => Promise<void>> {
  if (process.env['HYPERBYTE_TEST_CLICKHOUSE'] !== undefined) return async () => {}
  const clickhouse = await LocalClickHouse.start(2)
  process.env['HYPERBYTE_TEST_CLICKHOUSE'] = clickhouse.urls.join(',')
  process.env['HYPERBYTE_TEST_CLICKHOUSE_CLUSTER'] = CLUSTER
  return () => clickhouse.stop()
}
