/** Replaces each directory among the files to import by the files in it, as `export` writes them. */

import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { shell } from '../../engine/client.ts'
import { INFLUXDB3_ADVICE, influxdb3FoldersOf } from '../../operations/influx-files/influxdb3-files.ts'
import { OperationError } from '../failure/operation-error.ts'
import { log } from '../log/command-log.ts'
import { refuseInfluxFiles } from '../refuse-influx-files.ts'
import { type FileFormat, formatOfName } from './file-format.ts'

/** `format`: the one that the user named; null = all that can be imported. */
export function filesOf(paths: readonly string[], format: FileFormat | null, isMeasurementTold: boolean): string[] {
  const listed = paths.map((path) => (isDirectory(path) ? listFiles(path) : null))
  refuseInfluxdb3Files(
    new Map(paths.map((path, at) => [path, influxdb3FoldersOf(listed[at] ?? [path])])),
    isMeasurementTold,
  )
  return paths.flatMap((path, at) => {
    if (listed[at] !== null) return chooseFiles(path, listed[at], format)
    if (format === null) refuseInfluxFiles(path)
    return [path]
  })
}

/** With a name for it, the files of one table can still be imported. */
function refuseInfluxdb3Files(foldersOfPath: ReadonlyMap<string, string[]>, isMeasurementTold: boolean): void {
  const path = foldersOfPath.keys().find((each) => foldersOfPath.get(each)!.length > 0)
  if (path === undefined) return
  if (!isMeasurementTold || new Set([...foldersOfPath.values()].flat()).size > 1) {
    const message = `${path} contains data of InfluxDB 3, whose files lack the names of their tables and the newest points`
    const hint = `${INFLUXDB3_ADVICE}; if that is impossible, import the folder dbs/DATABASE/TABLE of each table with --measurement NAME`
    throw new OperationError(message, { exit: 'usage', hint })
  }
  log.problem(
    "warning: InfluxDB 3's newest points are only in its WAL, which import does not read; hyperbyte backfill run copies them from its server",
  )
}

function isDirectory(path: string): boolean {
  return path !== '-' && (statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false)
}

function listFiles(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.startsWith('.'))
    .map((entry) => join(entry.parentPath, entry.name))
}

function chooseFiles(directory: string, files: readonly string[], format: FileFormat | null): string[] {
  const found = files
    .filter((path) => {
      const own = formatOfName(path)
      // An export of InfluxDB is line protocol too, and may be called so.
      const isExport = format === 'influx-export' && own === 'line'
      return own !== null && (format === null || own === format || isExport)
    })
    .sort()
  if (found.length > 0) return found
  refuseInfluxFiles(directory)
  throw new OperationError(`the directory ${directory} has no ${format ?? ''} files to import`.replace('  ', ' '), {
    exit: 'usage',
    hint: shell`name the files and their format: hyperbyte import ${join(directory, '/')}* --format ${format ?? 'csv'}`,
  })
}
