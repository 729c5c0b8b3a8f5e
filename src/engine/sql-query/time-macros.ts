/**
 * Macros that replace or add functions of time.
 *
 * The clock is that of the request, so that the bounds of a table and the statement itself see the same `now()`.
 * DuckDB computes with TIMESTAMPTZ through ICU, which takes five times as long. The time zone is always UTC, so the plain TIMESTAMP
 * gives the same result.
 */

import { CLOCK_VARIABLE } from '../duckdb/user-statement.js'

const NOW = `make_timestamptz(getvariable('${CLOCK_VARIABLE}')::BIGINT)`
const UTC_NOW = `make_timestamp(getvariable('${CLOCK_VARIABLE}')::BIGINT)`

function inUtc(name: string, ...otherForms: string[]): string {
  const own = (parameters: string): string => `system.main.${name}(${parameters})`
  const forms = [
    `(a, t TIMESTAMPTZ) AS make_timestamptz(epoch_us(${own('a, make_timestamp(epoch_us(t))')}))`,
    `(a, t TIMESTAMP) AS ${own('a, t')}`,
    `(a, t TIMESTAMP_NS) AS ${own('a, t')}`,
    `(a, t DATE) AS ${own('a, t')}`,
    ...['a, t', ...otherForms].map((parameters) => `(${parameters}) AS ${own(parameters)}`),
  ]
  return `${name}${forms.join(', ')}`
}

/**
 * Buckets of whole days or months are computed on the local clock. DuckDB's own function takes 2.5 times as long. It also puts points
 * into the wrong day where midnight repeats, and can miss midnight in a zone whose offset has changed since 2000.
 */
const BUCKET_IN_ZONE = `(a, t TIMESTAMPTZ, zone VARCHAR) AS CASE
  WHEN hour(a::INTERVAL) = 0 AND minute(a::INTERVAL) = 0 AND microsecond(a::INTERVAL) = 0
  THEN timezone(zone, system.main.time_bucket(a, timezone(zone, t)))
  ELSE system.main.time_bucket(a, t, zone) END`

export const TIME_MACROS: readonly string[] = [
  ...['now', 'get_current_timestamp', 'transaction_timestamp'].map((name) => `${name}() AS ${NOW}`),
  ...['today', '"current_date"'].map((name) => `${name}() AS ${UTC_NOW}::DATE`),
  `current_localtimestamp() AS ${UTC_NOW}`,
  inUtc('date_trunc'),
  `${inUtc('time_bucket', 'a, t, b')}, ${BUCKET_IN_ZONE}`,
  `date_bin(a, t, origin) AS system.main.time_bucket(a::INTERVAL, t, cast_to_type(origin, t))`,
].map((macro) => `CREATE OR REPLACE MACRO ${macro}`)
