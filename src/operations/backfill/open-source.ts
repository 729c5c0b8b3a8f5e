/** Opens the source of a backfill: a running InfluxDB, or a directory or tar with its files. */

import { addAbortListener } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, resolve, sep } from 'node:path'
import { ClientError } from '../../client/client-error.ts'
import { type HttpClient, isInfluxdb2 } from '../../client/http-client.ts'
import { assert, shell } from '../../engine/client.ts'
import { makeDirectorySync } from '../../engine/index.ts'
import { findRivalBolt } from '../influx-files/recognise-influx-files.ts'
import { isSourcePath, liesIn, realPathOf } from '../influx-files/source-paths.ts'
import type { ProgressSink } from '../progress.ts'
import { waitOutBadGateway } from '../retry.ts'
import { DEFAULT_PACE, type SourceAddress } from './backfill-options.ts'
import type { BackfillPlan, FileChoices } from './backfill-plan.ts'
import type { InfluxFileSource } from './files/influx-file-source.ts'
import type { RunningVersion2 } from './files/running-version2.ts'
import { ServerSource } from './server-source.ts'
import type { StateDirectory } from './state-directory.ts'

export type OpenedSource = ServerSource | InfluxFileSource

export function isFromInfluxdb3(source: OpenedSource): boolean {
  return source.kind === 'server' && source.reader.kind === 'influxdb3'
}

export interface SourceCall {
  /** The source of an earlier plan. It holds for whatever the address leaves out. */
  readonly saved: BackfillPlan['source'] | undefined
  /** Null: nothing is kept, and backups are unpacked among the temporary files. */
  readonly state: StateDirectory | null
  /** The number of shards to read at the same time. */
  readonly jobCount?: number
  readonly progress: ProgressSink
  readonly signal: AbortSignal
  /** Asked when the first run finds files of 2.x, because the version of the target decides where their buckets go. */
  readonly askTarget?: () => Promise<FileChoices['version2Target']>
  /** Each download from a running 2.x waits for it. */
  readonly pause?: RunningVersion2['pause']
}

export async function withBackfillSource<T>(
  given: SourceAddress,
  call: SourceCall,
  run: (source: OpenedSource) => Promise<T>,
): Promise<T> {
  const name = required(given.address ?? call.saved?.url, '--source URL|DIR')
  if (given.address && !given.metaPath && !given.backup) refuseBothVersions(given.address)
  if (isSourcePath(name)) return await withFiles(choicesOf(resolve(name), given, call.saved), call, run)
  await using client = await connectSource(name, given, call.signal)
  const refuse = (flags: Record<string, unknown>, needed: string): void => {
    const flag = Object.keys(flags).find((each) => flags[each])
    if (flag) throw new ClientError('usage', `--${flag} needs ${needed}, but ${client.name} is not one`)
  }
  const { walPath, metaPath, backup, hasAllShards, org, isExpiredKept } = given
  refuse(
    { 'source-wal': walPath, 'source-meta': metaPath, 'source-backup': backup, 'all-shards': hasAllShards },
    'a directory as --source',
  )
  if (isInfluxdb2(await client.ping())) {
    const server = { client, pause: call.pause ?? (async () => {}) }
    return await withFiles(choicesOf(client.name, given, call.saved), { ...call, server }, run)
  }
  refuse({ 'source-org': org, 'keep-expired': isExpiredKept }, 'a directory as --source, or an InfluxDB 2.x')
  return await run(await ServerSource.open(client, given))
}

/** The signal ends the client's requests. The caller closes it. */
export async function connectSource(url: string, { connect }: SourceAddress, signal: AbortSignal): Promise<HttpClient> {
  assert(connect, 'a server as the source comes with a way to connect')
  const client = await connect(url)
  addAbortListener(signal, () => void client.abandon())
  return waitOutBadGateway(client, signal)
}

/** For a flag that only the first run needs. */
export function required(value: string | undefined, flag: string): string {
  if (value === undefined) throw new ClientError('usage', `${flag.split(' ')[0]} is missing`, { hint: `add ${flag}` })
  return value
}

/** `influxd upgrade` leaves the files of 1.x, so they do not tell which version has run last. */
function refuseBothVersions(source: string): void {
  const bolt = isSourcePath(source) ? findRivalBolt(source) : undefined
  if (bolt === undefined) return
  const [engine, meta, data] = [join(dirname(bolt), 'engine'), bolt, join(source, 'data')]
  throw new ClientError('usage', `${source} has the files of InfluxDB 1.x and of 2.x`, {
    hint: shell`for 2.x, use --source ${engine} --source-meta ${meta}; for 1.x, use --source ${data}`,
  })
}

/** Throws before anything is written when one of `paths` lies in the source. The keys are flags. */
export function refuseWritingSource(source: string | undefined, paths: Record<string, string | undefined>): void {
  if (source === undefined || !isSourcePath(source)) return
  for (const [flag, path] of Object.entries(paths)) {
    if (path === undefined || !liesIn(path, source)) continue
    throw new ClientError('usage', `${flag} ${path} is inside the source, and a backfill never writes there`, {
      hint: `give ${flag} a path outside ${join(realPathOf(source), sep)}`,
    })
  }
}

function choicesOf(path: string, given: SourceAddress, saved: SourceCall['saved']): FileChoices {
  const earlier = saved?.url === path ? saved.files : undefined
  const [walPath, metaPath] = [given.walPath ?? earlier?.walPath, given.metaPath ?? earlier?.metaPath]
  const backup = given.backup ?? earlier?.backup
  const org = given.org ?? saved?.files?.org
  return {
    path,
    ...(walPath !== undefined && { walPath: resolve(walPath) }),
    ...(metaPath !== undefined && { metaPath: resolve(metaPath) }),
    ...(backup !== undefined && { backup }),
    ...(org !== undefined && { org }),
    ...(saved?.files?.version2Target && { version2Target: saved.files.version2Target }),
    ...((given.hasAllShards || earlier?.hasAllShards) && { hasAllShards: true }),
    isExpiredKept: given.isExpiredKept === true || saved?.files?.isExpiredKept === true,
  }
}

async function withFiles<T>(
  choices: FileChoices,
  call: SourceCall & { readonly server?: RunningVersion2 },
  run: (source: OpenedSource) => Promise<T>,
): Promise<T> {
  const { saved, state, progress, signal, askTarget, server, jobCount = DEFAULT_PACE.jobCount } = call
  const { InfluxFileSource } = await import('./files/influx-file-source.ts')
  const parent = state?.scratchFolder ?? tmpdir()
  makeDirectorySync(parent)
  const scratch = mkdtempSync(join(parent, 'hyperbyte-'))
  const removeScratch = () => rmSync(scratch, { recursive: true, force: true })
  // A second Ctrl-C ends the process at once.
  process.once('exit', removeScratch)
  let version2Target: FileChoices['version2Target']
  try {
    const surveyFolder = state?.surveyFolder ?? null
    const source = await InfluxFileSource.open({ choices, server, jobCount, surveyFolder, scratch, progress, signal })
    try {
      if (source.version2 && saved === undefined) version2Target = await askTarget?.()
      if (version2Target === undefined) return await run(source)
    } finally {
      await source.close()
    }
  } finally {
    process.off('exit', removeScratch)
    removeScratch()
  }
  return await withFiles({ ...choices, version2Target }, { ...call, askTarget: undefined }, run)
}
