/** The flags that name an InfluxDB to read from, and the client for it. */

import { Flags } from '@oclif/core'
import { HttpClient } from '../../client/http-client.ts'
import { shell } from '../../engine/client.ts'
import type { Consistency, TimeRange } from '../../engine/index.ts'
import { DEFAULT_PACE } from '../../operations/backfill/backfill-options.ts'
import { isSourcePath } from '../../operations/influx-files/source-paths.ts'
import { OperationError } from '../failure/operation-error.ts'
import { log } from '../log/command-log.ts'
import { toClientOptions } from './connection-flags.ts'
import { parseDurationFlag } from './parse-flags.ts'
import { parseTimeFlag } from './parse-time-flag.ts'

const GROUP = 'SOURCE'

const timeFlag = Flags.custom<bigint>({ parse: parseTimeFlag, helpValue: 'TIME' })

export function sourceTimeoutFlag(summary: string) {
  return Flags.custom<number>({ parse: parseDurationFlag })({
    default: 60_000,
    defaultHelp: async () => '60s',
    helpGroup: GROUP,
    helpValue: 'DURATION',
    summary,
  })
}

export const sourceFlags = {
  source: Flags.string({
    helpGroup: GROUP,
    helpValue: 'URL',
    summary: 'The InfluxDB to read from; may be http://NAME:PASSWORD@HOST:8086.',
  }),
  'source-username': Flags.string({
    env: 'HYPERBYTE_SOURCE_USERNAME',
    helpGroup: GROUP,
    helpValue: 'NAME',
    summary: 'User name on the source.',
  }),
  'source-password-file': Flags.string({
    helpGroup: GROUP,
    helpValue: 'FILE',
    summary: 'File with the password for the source [env: HYPERBYTE_SOURCE_PASSWORD].',
  }),
  'source-token-file': Flags.string({
    helpGroup: GROUP,
    helpValue: 'FILE',
    summary:
      "File with a token for the source; InfluxDB 2.x needs an operator's, and InfluxDB 3 an admin's [env: HYPERBYTE_SOURCE_TOKEN].",
  }),
  'source-timeout': sourceTimeoutFlag(
    'Timeout for each request to the source. A time range that times out is split in half and read again.',
  ),
  'source-ca-file': Flags.string({
    helpGroup: GROUP,
    helpValue: 'FILE',
    summary: 'PEM file of the CA to trust for the source.',
  }),
  'source-insecure': Flags.boolean({ helpGroup: GROUP, summary: "Do not verify the source's certificate." }),
}

/** For the commands that also read InfluxDB's files. */
export const fileSourceFlags = {
  source: Flags.string({
    helpGroup: GROUP,
    helpValue: 'URL|DIR',
    summary:
      'The InfluxDB to read from: http://[NAME:PASSWORD@]HOST:PORT of 1.x, 2.x or 3, the data directory of 1.x or 2.x, a directory with its backups, or a tar such as a backup of Home Assistant.',
  }),
  'source-wal': Flags.string({
    helpGroup: GROUP,
    helpValue: 'DIR',
    summary: "InfluxDB's WAL directory, if it is not beside the data.",
  }),
  'source-meta': Flags.string({
    helpGroup: GROUP,
    helpValue: 'PATH',
    summary: "InfluxDB's meta.db or influxd.bolt, if it is not beside the data.",
  }),
  'source-org': Flags.string({
    helpGroup: GROUP,
    helpValue: 'NAME',
    summary: 'From InfluxDB 2.x: read only this organization.',
  }),
  'source-backup': Flags.string({
    helpGroup: GROUP,
    helpValue: '[FIRST..]LAST',
    summary: 'Which of several backups to read, by the timestamps in their names, such as 20260105T020000Z.',
  }),
}

/** Copy points from files that influxd would not show. */
export const keepFlags = {
  'all-shards': Flags.boolean({
    helpGroup: GROUP,
    summary: 'From files: also copy shards that meta.db has dropped or does not know.',
  }),
  'keep-expired': Flags.boolean({
    helpGroup: GROUP,
    summary:
      'From files or 2.x: also copy points that are older than their retention policy, and give that policy an infinite duration on the target.',
  }),
}

export const allFilesFlag = {
  'all-files-loaded': Flags.boolean({
    helpGroup: GROUP,
    summary:
      'Confirm that InfluxDB 3 has loaded all its files: it was started with a long --gen1-lookback-duration, and without its folder snapshot-checkpoints. Without this flag, the command asks on a terminal.',
  }),
}

/** Limit a backfill to a part of the source. */
export const scopeFlags = {
  rp: Flags.string({
    multiple: true,
    multipleNonGreedy: true,
    helpGroup: GROUP,
    helpValue: 'NAME',
    summary: 'Only this retention policy; may be repeated.',
  }),
  measurement: Flags.string({
    char: 'm',
    multiple: true,
    multipleNonGreedy: true,
    helpGroup: GROUP,
    helpValue: 'NAME',
    summary: 'Only this measurement; may be repeated.',
  }),
  start: timeFlag({ helpGroup: GROUP, summary: 'Only points at or after this time.' }),
  end: timeFlag({ helpGroup: GROUP, summary: 'Only points before this time.' }),
}

/** Limit the load on the source. */
export const paceFlags = {
  'source-jobs': Flags.integer({
    default: DEFAULT_PACE.jobCount,
    min: 1,
    max: 64,
    helpValue: 'N',
    summary: 'Number of time ranges or shards to read at the same time.',
  }),
  'slice-points': Flags.integer({
    default: DEFAULT_PACE.slicePointCount,
    min: 1000,
    helpValue: 'N',
    summary: 'Maximum number of field values to read in one query. A time range with more is split.',
  }),
  rate: Flags.integer({ min: 1, helpValue: 'VALUES', summary: 'Read at most this many field values per second.' }),
  'max-source-load': Flags.string({
    default: '0',
    helpValue: 'FACTOR',
    summary: 'Pause while the source responds this many times slower than at the start, for example 2; 0 never pauses.',
  }),
  'quiet-hours': Flags.string({ helpValue: 'HH:MM-HH:MM', summary: 'Do not read between these local times.' }),
}

export interface SourceFlagValues {
  readonly 'source-username'?: string
  readonly 'source-password-file'?: string
  readonly 'source-token-file'?: string
  readonly 'source-timeout': number
  readonly 'source-ca-file'?: string
  readonly 'source-insecure': boolean
  readonly 'read-consistency'?: Consistency | undefined
}

function hintOfDenied(message: string): string {
  if (message === 'the request was not authenticated')
    return 'InfluxDB 3 needs an admin token: give --source-token-file or HYPERBYTE_SOURCE_TOKEN'
  return message.includes('requires admin privilege')
    ? 'the source shows its shards and users only to an admin: give the name of one with --source-username'
    : 'give --source-username and HYPERBYTE_SOURCE_PASSWORD or --source-password-file'
}

/** For a running server. */
export async function withSource<T>(
  url: string,
  flags: SourceFlagValues,
  run: (source: HttpClient) => Promise<T>,
): Promise<T> {
  await using client = await openSourceClient(url, flags)
  return await run(client)
}

export async function openSourceClient(url: string, flags: SourceFlagValues): Promise<HttpClient> {
  if (isSourcePath(url)) {
    throw new OperationError(shell`--source ${url} is a path, not the address of a running InfluxDB`, {
      exit: 'usage',
      hint: "give --source http://HOST:8086; hyperbyte backfill run reads InfluxDB's files, and backfill load reads dumps and exports",
    })
  }
  const connection = {
    host: [url],
    username: flags['source-username'],
    // Of the environment, only variables for the source count.
    password: flags['source-password-file'] === undefined ? process.env['HYPERBYTE_SOURCE_PASSWORD'] : undefined,
    'password-file': flags['source-password-file'],
    'token-file': flags['source-token-file'],
    timeout: flags['source-timeout'],
    'ca-file': flags['source-ca-file'],
    insecure: flags['source-insecure'],
    'read-consistency': flags['read-consistency'] ?? 'all',
  }
  const options = toClientOptions(
    connection,
    { HYPERBYTE_TOKEN: process.env['HYPERBYTE_SOURCE_TOKEN'] || undefined },
    () => {},
  )
  const words = { hintOfDenied, flagPrefix: 'source-' }
  return await HttpClient.open({
    ...options,
    ...words,
    warn: (text) => log.problem(`warning: ${text}`),
    trace: log.requestTrace(),
  })
}

/** `--start` and `--end` as a range; all times when neither is given. */
export function windowOf({ start, end }: { readonly start?: bigint; readonly end?: bigint }): TimeRange {
  const window = { startNs: start ?? -(2n ** 63n), endNs: end ?? 2n ** 63n - 1n }
  if (window.startNs < window.endNs) return window
  throw new OperationError('--start is not before --end', { exit: 'usage' })
}
