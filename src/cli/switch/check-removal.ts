/**
 * `serve --check-influxdb` throws unless InfluxDB's files may be deleted. Only the operator knows which of InfluxDB's later changes are
 * wanted. So they settle the changes with an ID of the files' state, and any further change fails the check again.
 */

import { resolve } from 'node:path'
import type { LoadedConfig } from '../../config/loaded-config.ts'
import { shell } from '../../engine/client.ts'
import { formatTimeNs } from '../../operations/backup/backup-id.ts'
import { findInfluxFiles } from '../../operations/influx-files/find-influx-files.ts'
import type { InfluxFiles } from '../../operations/influx-files/influx-files.ts'
import { sourceOfVersion1 } from '../../operations/influx-files/recognise-influx-files.ts'
import { liesIn } from '../../operations/influx-files/source-paths.ts'
import { readCatalog } from '../../operations/influx-files/version2/read-catalog.ts'
import { listUnsupported } from '../../operations/influx-files/version2/unsupported-parts.ts'
import { findUserChanges, metaChangedAtMs } from '../../operations/switch/find-source-changes.ts'
import { stateIdOf, userStates, writtenShards } from '../../operations/switch/source-state.ts'
import { isSwitched, readRecord, type SwitchRecord, saveRecord } from '../../operations/switch/switch-record.ts'
import { OperationError } from '../failure/operation-error.ts'
import { keepCommand } from './expired-points.ts'
import { localUrlOf } from './local-url.ts'
import { lossesOf } from './losses.ts'
import { directoryProblems } from './watch-switch.ts'

interface RemovalCall {
  readonly influxDir: string | undefined
  readonly settle: string | undefined
}

const POINTS =
  'influxd has written or deleted points since the switch. These commands copy the changed shards into the running server; with authentication, add --username. ' +
  "They bring back what you have deleted or overwritten here in those times, and recreate a dropped database, policy or continuous query. Skip those that you do not want, and repeat InfluxDB's deletes yourself:"

/** Resolves with the verdict. */
export async function checkRemoval(config: LoadedConfig, { influxDir, settle }: RemovalCall): Promise<string> {
  const dataDir = resolve(config.values['data.dir'])
  const record = isSwitched(dataDir) ? await readRecord(dataDir) : null
  const source = record?.isUpgrade ? undefined : (config.version2?.enginePath ?? influxDir)
  if (!record?.shards || (source && !liesIn(record.place.path, resolve(source)))) {
    throw new OperationError(`found no record in ${dataDir} of a copy of ${influxDir ?? 'InfluxDB'}`, {
      exit: 'missing',
      hint: "run this as root, with the server's --config or --data-dir. After a backfill, use hyperbyte backfill verify; after a restore, start influxd and compare both with hyperbyte debug diff",
    })
  }
  const [temporary] = directoryProblems(config, influxDir)
  if (temporary) throw new OperationError(temporary.text, { exit: 'mismatch', hint: temporary.hint })
  const files = await findInfluxFiles(record.place)
  const id = stateIdOf(files)
  const checked = { ...record, users: userStates(files), finishedAtMs: Date.now() }
  const onlyCopies = describeOnlyCopies(record)
  const verdict = verdictOf(record, onlyCopies)
  const isSettled = id === settle || id === record.settled
  const findings = isSettled ? [] : [...(await listFindings(files, record, config)), ...onlyCopies]
  if (findings.length === 0) {
    // A service that may not read InfluxDB's files compares only this time.
    const isStale = (await metaChangedAtMs(record.place)) > record.finishedAtMs
    if (id === settle || isStale) await saveRecord(dataDir, isSettled ? { ...checked, settled: id } : checked)
    const finding = isSettled ? 'the changes are marked as settled' : 'no new points or users'
    if (!record.lacksExpired) return `${finding}: ${verdict}`
    return [
      `the switch left out expired points; if you want them and have not copied them since, first run ${keepCommand(record.place)}`,
      `${finding}: if you do not need the expired points, ${verdict}`,
    ].join('\n')
  }
  if (settle !== undefined) findings.unshift(`${settle} is not the ID of the current changes`)
  throw new OperationError(["do not delete InfluxDB's files yet:", ...findings].join('\n  '), {
    exit: 'mismatch',
    hint: shell`when this server has all that you want to keep, repeat this check with --settle ${id}`,
  })
}

/** Names the records that only `influxd.bolt` has. Empty if there are none. */
function describeOnlyCopies({ isVersion2, isUpgrade, place }: SwitchRecord): string[] {
  const parts = isVersion2 && !isUpgrade && place.metaPath ? listUnsupported(readCatalog(place.metaPath), place) : []
  if (parts.length === 0) return []
  return [`${place.metaPath} has the only copy of these, so keep it if you need them: ${parts.join('; ')}`]
}

function verdictOf({ isVersion2, isUpgrade, place }: SwitchRecord, onlyCopies: readonly string[]): string {
  if (!isVersion2 || isUpgrade) return `you can delete InfluxDB's data, wal and meta of ${place.path}`
  if (onlyCopies.length === 0) return `you can delete ${place.metaPath}, and data and wal of ${place.path}`
  return [`you can delete data and wal of ${place.path}`, ...onlyCopies].join('\n')
}

async function listFindings(files: InfluxFiles, record: Awaited<ReturnType<typeof readRecord>>, config: LoadedConfig) {
  const commands = await planBackfills(files, record, config)
  return [
    ...(record.areLossesAccepted ? ['the copy was made with --accept losses; the log of that start names them'] : []),
    ...lossesOf(files),
    ...(await findUserChanges(files, record)).map(({ text, hint }) => `${text}; ${hint}`),
    ...(commands.length === 0 ? [] : [POINTS, ...commands]),
  ]
}

/** A command for each changed shard, so that other times and databases stay as they are. */
async function planBackfills(
  files: InfluxFiles,
  { place, shards, url }: SwitchRecord,
  { values, origins }: LoadedConfig,
): Promise<string[]> {
  // This check may run without the server's settings.
  const to = (origins['http.bind-address'].kind === 'default' && url) || localUrlOf(values)
  const stateId = stateIdOf(files)
  const commands: string[] = []
  for await (const [name, { id, range }] of writtenShards(files, shards!, new AbortController().signal)) {
    const [database, rp] = name.split('/')
    const flags = {
      ...{ database, rp, start: range && formatTimeNs(range.startNs), end: range && formatTimeNs(range.endNs) },
      ...{ source: sourceOfVersion1(place.path), 'source-wal': place.walPath, 'source-meta': place.metaPath },
      to,
      ...{ 'on-type-conflict': 'keep', redo: '@..', state: `backfill-${stateId}/${id}` },
    }
    const words = Object.entries(flags).flatMap(([flag, value]) => (value ? [`--${flag}`, value] : []))
    commands.push(shell`  hyperbyte backfill run ${words}`)
  }
  return commands.sort()
}
