/** The names that a switch from InfluxDB uses in a data directory. */

/** `serve --from-influxdb` keeps its progress in this folder of the data directory. */
export const SWITCH_STAGE = 'from-influxdb.unfinished'
/** It writes this file when the directory is ready to be served. */
export const SWITCH_RECORD = 'from-influxdb.json'
