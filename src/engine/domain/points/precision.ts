/** The units a write request may give its timestamps in, by InfluxDB's names (`ns` and `us` are those of its v2 API). */

export type Precision = 'n' | 'ns' | 'u' | 'us' | 'µ' | 'ms' | 's' | 'm' | 'h'
