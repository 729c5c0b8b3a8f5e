/**
 * Lists a running InfluxDB 2.x as if it were a backup, through the routes that `influx backup` calls.
 *
 * The metadata has tokens and password hashes, so it stays in memory. A shard is downloaded each time it is opened, and
 * unpacked as it arrives. Its only layer is the hash of that download: a shard's state is unknown until it has been opened.
 */

import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { ClientError } from '../../../client/client-error.ts'
import type { HttpClient } from '../../../client/http-client.ts'
import type { TimeRange } from '../../../engine/index.ts'
import { unpackShard } from '../../influx-files/backup/unpack-shard.ts'
import type { InfluxFiles, InfluxPlace, InfluxShard, OpenShard } from '../../influx-files/influx-files.ts'
import { type FoundShard, joinMeta } from '../../influx-files/join-meta.ts'
import type { SourceDamage } from '../../influx-files/shard.ts'
import { DamagedBolt } from '../../influx-files/version2/bolt-file.ts'
import { translateListing } from '../../influx-files/version2/list-version2.ts'
import { decodeCatalog, type Version2Catalog } from '../../influx-files/version2/read-catalog.ts'
import { retryBusy } from '../../retry.ts'

export interface RunningVersion2 {
  readonly client: HttpClient
  /** Each download of a shard waits for it. */
  readonly pause: () => Promise<void>
}

type OpenOptions = Parameters<InfluxShard['open']>[0]

const METADATA_PATH = '/api/v2/backup/metadata'

const PROOF_MS_MAX = 1000
const FLUSH_COUNT = 2
/** At least a minute and a half, as long as a broken connection is tried again. */
const SLOW_COUNT_MAX = 90

export async function listRunningVersion2(server: RunningVersion2, place: InfluxPlace): Promise<InfluxFiles> {
  const catalog = await downloadCatalog(server.client)
  let failures: ReturnType<typeof readOpenFailures> | undefined
  const shards = catalog.meta.databases.flatMap(({ name: database, policies }) =>
    policies.flatMap(({ name: policy, shards }) =>
      shards.map(({ id, range }): FoundShard => {
        const path = `/api/v2/backup/shards/${id}`
        const explainAbsence = async () => {
          failures ??= readOpenFailures(server.client)
          return damagesOfAbsent({ id, range, path: `${database}/${policy}/${id}` }, await failures)
        }
        const open = async (options: OpenOptions) => {
          await server.pause()
          return await retryBusy(() => downloadShard(server.client, path, options, explainAbsence), options.signal)
        }
        const content = { byteCount: 0, hasOnlyWal: false, layers: ['unknown'], open }
        return { database, policy, id, path, lost: [], content }
      }),
    ),
  )
  const found = { meta: catalog.meta, shards, warnings: [], isListed: () => true }
  return await translateListing({ catalog, found, unsavedIds: new Set() }, place, (chosen) =>
    joinMeta('server', chosen, false),
  )
}

async function downloadCatalog(client: HttpClient): Promise<Version2Catalog> {
  try {
    return decodeCatalog(boltOf(await buffer(client.readApi(METADATA_PATH))))
  } catch (cause) {
    if (cause instanceof ClientError && cause.kind === 'denied') {
      throw new ClientError(
        'denied',
        `${client.name} has refused the login: it is an InfluxDB 2.x, and needs an operator's token for a copy`,
        {
          cause,
          hint: 'give the token of its setup with --source-token-file or HYPERBYTE_SOURCE_TOKEN; an all-access token is not enough. influx auth create --operator makes another',
        },
      )
    }
    if (!(cause instanceof DamagedBolt || (cause instanceof ClientError && cause.status === 404))) throw cause
    throw new ClientError('unexpected', `${client.name}${METADATA_PATH} gives no backup: ${cause.message}`, {
      cause,
      hint: 'it needs InfluxDB 2.1 or later, and a proxy must pass that path on. Otherwise run influx backup DIR, and use --source DIR',
    })
  }
}

/** The body is `multipart/mixed`. Its first line is the boundary, and its first part is `influxd.bolt`. */
function boltOf(body: Buffer): Buffer {
  const start = body.indexOf('\r\n\r\n') + 4
  const end = body.indexOf(`\r\n${body.subarray(0, body.indexOf('\r\n'))}`, start)
  if (!body.subarray(0, start).includes('name="kv"') || end === -1) throw new DamagedBolt('the response has no part kv')
  return body.subarray(start, end)
}

async function downloadShard(
  client: HttpClient,
  path: string,
  options: OpenOptions,
  explainAbsence: () => Promise<SourceDamage[]>,
): Promise<OpenShard> {
  const hash = createHash('sha256')
  let failure: unknown = null
  async function* download(): AsyncGenerator<Uint8Array> {
    try {
      await flushShard(client, path)
      for await (const bytes of client.readApi(path)) {
        hash.update(bytes)
        yield bytes
      }
    } catch (error) {
      if (error instanceof ClientError) failure = error
      throw error
    }
  }
  const address = client.name + path
  const opened = await unpackShard([address], { ...options, input: Readable.from(download(), { objectMode: false }) })
  if (failure instanceof ClientError && /^shard \d+ not found$/.test(failure.message))
    return { ...opened, damages: await explainAbsence(), layers: [hash.digest('hex')] }
  if (opened.damages.length === 0) return { ...opened, layers: [hash.digest('hex')] }
  opened[Symbol.dispose]()
  if (failure instanceof ClientError && failure.kind !== 'unexpected') throw failure
  const reason = failure instanceof ClientError ? failure.message : 'the archive is incomplete'
  throw new ClientError('unexpected', `cannot download ${address}: ${reason}`, {
    cause: failure,
    hint:
      (failure instanceof ClientError && failure.hint) ||
      "InfluxDB's log has the cause; then run the same command again",
  })
}

/**
 * InfluxDB responds with "not found" for a shard that has never had points, and also for one that it could not open at its start.
 * Its queries lack the points of the latter too. Without `failures`, only a shard of the future is known to be empty.
 */
function damagesOfAbsent(
  { id, path, range }: { readonly id: number; readonly path: string; readonly range: TimeRange | null },
  failures: ReadonlyMap<number, string> | null,
): SourceDamage[] {
  const isFuture = range !== null && range.startNs > BigInt(Date.now()) * 1_000_000n
  if (failures === null ? isFuture : !failures.has(id)) return []
  const fault =
    failures === null
      ? 'InfluxDB does not find this shard, and does not tell whether it is empty or could not be opened'
      : `InfluxDB could not open this shard: ${failures.get(id)}`
  const reason = `${fault}; to copy its points, give InfluxDB's directory as --source`
  return [{ path, reason, ...(range && { firstNs: `${range.startNs}`, lastNs: `${range.endNs - 1n}` }) }]
}

/**
 * Returns the cause for each shard that InfluxDB could not open, by ID. Since 2.10, the check `shards` of `/health` says
 * "2 shard(s) failed to load: shard 3: CAUSE; shard 7: CAUSE". Null: the server is older, or it or a proxy withholds the check.
 */
async function readOpenFailures(client: HttpClient): Promise<Map<number, string> | null> {
  const health = await client.getJson('/health', { isAnyStatus: true }).catch(() => null)
  const { checks } = Object(health) as { checks?: { name: string; status: string; message?: string }[] }
  const { status, message = '' } = checks?.find(({ name }) => name === 'shards') ?? {}
  const entries = [...message.matchAll(/(?:failed to load:|;) shard (\d+): (.*?)(?=; shard \d+: |$)/gs)]
  return status === 'pass' || entries.length > 0 ? new Map(entries.map(([, id, cause]) => [Number(id), cause])) : null
}

/**
 * Makes a running InfluxDB 2.x write the cache of a shard to TSM files, because a backup has only those.
 *
 * Each request for a backup flushes the cache. If another flush is running, InfluxDB tries again after 1, 32 and 1,024 ms, and then
 * responds without a flush and without an error (`CreateSnapshot` in its tsm1 engine). So a response within that time proves a flush.
 * A slower one proves nothing, and is repeated. It takes two flushes, because the first may only finish one that failed earlier.
 * Afterwards, a backup from `path` has each point that InfluxDB acknowledged before this call.
 */
export async function flushShard(client: Pick<HttpClient, 'name' | 'readApi'>, path: string): Promise<void> {
  for (let flushCount = 0, slowCount = 0; flushCount < FLUSH_COUNT;) {
    const startMs = performance.now()
    // No file is that new, so the archive is empty.
    await buffer(client.readApi(`${path}?since=9999-01-01T00:00:00Z`))
    if (performance.now() - startMs < PROOF_MS_MAX) flushCount++
    else if (++slowCount === SLOW_COUNT_MAX) {
      throw new ClientError(
        'unexpected',
        'InfluxDB never flushed the shard within a second, so the copy may lack its newest points',
        {
          hint: `pause the writers of ${client.name}, or run the command closer to it; the backfill resumes`,
        },
      )
    }
  }
}
