/**
 * Keys of InfluxDB 1.x configuration files that have no meaning here. influx-keys.ts decides which of them get a warning and
 * which stop the start. `*` stands for every key of a section. docs/reference/influxdb-configuration.md has the reason for each.
 */

export const IGNORED_KEYS: readonly string[] = [
  'reporting-disabled',
  'reporting-enabled',
  'bind-address',
  'meta.*',
  'data.engine',
  'data.wal-dir',
  'data.index-version',
  'data.wal-fsync-delay',
  'data.validate-keys',
  'data.strict-error-handling',
  'data.cache-snapshot-write-cold-duration',
  'data.compact-full-write-cold-duration',
  'data.compact-throughput',
  'data.compact-throughput-burst',
  'data.max-concurrent-compactions',
  'data.max-index-log-file-size',
  'data.series-id-set-cache-size',
  'data.series-file-max-concurrent-snapshot-compactions',
  'data.trace-logging-enabled',
  'data.tsm-use-madv-willneed',
  'coordinator.log-timedout-queries',
  'coordinator.termination-query-log',
  'retention.*',
  'shard-precreation.*',
  'monitor.*',
  'http.enabled',
  'http.flux-log-enabled',
  'http.write-tracing',
  'http.pprof-enabled',
  'http.debug-pprof-enabled',
  'http.prom-read-auth-enabled',
  'http.realm',
  'logging.suppress-logo',
  'opentsdb.log-point-errors',
  'continuous_queries.log-enabled',
  'continuous_queries.query-stats-enabled',
  'tls.ciphers',
  'tls.max-version',
  'ifql.*',
  'admin.*',
  'hinted-handoff.*',
]

export function isIgnoredKey(key: string): boolean {
  return IGNORED_KEYS.includes(key) || IGNORED_KEYS.includes(`${key.split('.')[0]}.*`)
}
