/**
 * Reads the configuration of `--from-influxdb`, which depends on InfluxDB's major version. The first start tells it from the files and
 * variables. Later starts take it from the record, so authentication stays on when InfluxDB's files are gone.
 */

import { existsSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { readInfluxdSettings, toOptions } from '../../config/influxd-settings.js'
import { ConfigError, type LoadedConfig } from '../../config/load-config.js'
import { type ReadConfigOptions, readConfig } from '../../config/read-config.js'
import { BOLT_NAME, recogniseInfluxFiles } from '../../operations/influx-files/recognise-influx-files.js'
import { isFirstStart, readRecord } from '../../operations/switch/switch-record.js'

export async function readSwitchConfig(influxDir: string, options: ReadConfigOptions): Promise<LoadedConfig> {
  const faults: string[] = []
  const settings = readInfluxdSettings(process.env, faults)
  const version2 = {
    boltPath: resolve(settings.get('bolt-path')?.raw ?? join(influxDir, BOLT_NAME)),
    enginePath: resolve(settings.get('engine-path')?.raw ?? join(influxDir, 'engine')),
  }
  const { values, influxFolders } = readConfig({ ...options, faults: [] })
  const isVersion2 = async (): Promise<boolean> => {
    // `findSourceChanges` reports a record that cannot be read.
    const record = await readRecord(values['data.dir']).catch(() => null)
    if (record !== null) return record.isVersion2 === true
    const hasFiles = existsSync(version2.boltPath) || existsSync(join(version2.enginePath, 'data'))
    const isNamed = settings.has('bolt-path') || settings.has('engine-path') || faults.length > 0
    // A package may have left both versions in one directory.
    if (recogniseInfluxFiles(influxFolders?.['data.dir'] ?? influxDir) === 'directory') return isNamed && hasFiles
    if (hasFiles || isNamed || basename(resolve(influxDir)) === 'influxdb2') return true
    return Boolean(process.env['DOCKER_INFLUXDB_INIT_MODE']) && (await isFirstStart(values['data.dir']))
  }
  if (!(await isVersion2())) return readConfig(options)
  const { layer, warnings } = toOptions(settings)
  const config = readConfig({ ofVersion2: layer, ...options, faults })
  if (options.faults === undefined && faults.length > 0) throw new ConfigError(faults)
  options.faults?.push(...faults)
  return { version2, ...config, warnings: [...config.warnings, ...warnings] }
}
