/** For commands that were given InfluxDB's own files: prints the command that reads them. */

import { resolve } from 'node:path'
import { hasAllParts, influxFilesAround } from '../operations/influx-files/recognise-influx-files.ts'
import type { ExitName } from './failure/exit-codes.ts'
import { OperationError } from './failure/operation-error.ts'
import { connectionFlagsOf, resumeCommand } from './resume-command.ts'

const CONTENTS = {
  directory: 'data files of InfluxDB',
  backup: 'a backup of InfluxDB',
  '2.x': 'files of InfluxDB 2.x',
}

/** Does nothing for any other path. */
export function refuseInfluxFiles(path: string, exit: ExitName = 'usage'): void {
  const found = influxFilesAround(path)
  if (found === null) return
  const hint = backfillCommand(found.path, path, process.argv.slice(2))
  const parts = hasAllParts(found.path)
    ? ''
    : '; add --source-meta and --source-wal, with meta.dir and data.wal-dir of influxdb.conf'
  throw new OperationError(`${path} contains ${CONTENTS[found.kind]}, which this command cannot use`, {
    exit,
    hint: hint + parts,
  })
}

/** Keeps the target that was typed, unless it is the refused directory itself. */
function backfillCommand(source: string, refused: string, args: readonly string[]): string {
  const command = (target: readonly string[]): string =>
    resumeCommand(['backfill', 'run', '--source', source, ...target, '--users'])
  const directory = typedValue(args, '--into') ?? typedValue(args, '--data-dir')
  if (directory !== undefined && resolve(directory) !== resolve(refused)) return command(['--data-dir', directory])
  const connection = connectionFlagsOf(args).map((word) => word.replace(/^(?:--host|-H)(?==|$)/, '--to'))
  if (connection.length > 0) return command(connection)
  return `${command(['--data-dir', 'NEW'])} fills a new data directory; use --to URL instead for a running server`
}

function typedValue(args: readonly string[], flag: string): string | undefined {
  if (args.includes(flag)) return args[args.indexOf(flag) + 1]
  return args.find((word) => word.startsWith(`${flag}=`))?.slice(flag.length + 1)
}
