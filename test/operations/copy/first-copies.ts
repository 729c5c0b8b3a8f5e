/**
 * The commands that make only the first copy of a history: `serve --from-influxdb` and `influx restore`. They run as processes, which are
 * killed and started again until the copy is finished. Backfills from the same files go on from there.
 */

import { createServer, request } from 'node:http'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { expect } from 'vitest'
import { isSwitched } from '../../../src/operations/switch/switch-record.ts'
import { outcomeOf, spawnBin } from '../../support/built-bin.ts'
import { listen } from '../../support/listen.ts'
import type { Random } from '../../support/random.ts'
import { runHere } from '../../support/run-here.ts'
import { type ServedBin, serveBin } from '../../support/serve-bin.ts'

export interface FirstCopy {
  /** For the commands' own files. */
  readonly folder: string
  readonly sourceFolder: string
  readonly random: Random
  readonly log: (line: string) => void
  /** Changes the source at random. */
  readonly changeSource: () => Promise<void>
}

export interface Restore extends FirstCopy {
  readonly targetUrl: string
  readonly bucket: string
  /** A client writes points of its own. The target may refuse them. */
  readonly writeTarget: () => Promise<void>
  /** The bucket has been deleted, with the client's points. */
  readonly onDeleted: () => void
}

const KILL_AT = fileURLToPath(new URL('kill-at.cjs', import.meta.url))
const FAULTY_ATTEMPT_COUNT = 2
/** A whole switch has about so many writes of files, and a whole restore so many requests. */
const WRITE_COUNT = 35
const REQUEST_COUNT = 50

/** Resolves with the server. InfluxDB may run again between two starts, as long as the copy is unfinished. */
export async function switchWithKills({
  folder,
  sourceFolder,
  random,
  log,
  changeSource,
}: FirstCopy): Promise<ServedBin> {
  const dataDir = join(folder, 'switched')
  const flags = ['--from-influxdb', sourceFolder, '--data-dir', dataDir]
  for (let attempt = 0; attempt < FAULTY_ATTEMPT_COUNT; attempt++) {
    const killAt = 1 + random.below(WRITE_COUNT)
    log(`switch, killed at write ${killAt}`)
    const environment = { NODE_OPTIONS: `--require="${KILL_AT}"`, KILL_AT: String(killAt) }
    const child = spawnBin(['serve', '--bind', '127.0.0.1:0', '--log-format', 'json', ...flags], { environment })
    const ended = outcomeOf(child)
    child.stderr!.on('data', (text) => text.includes('"url":') && child.kill('SIGKILL'))
    const { signal, stderr } = await ended
    expect(signal, stderr).toBe('SIGKILL')
    if (!isSwitched(dataDir) && random.chance(0.5)) await changeSource()
  }
  log('switch')
  return await serveBin(flags)
}

/** After a failure it follows the command's advice: it deletes the bucket, and restores it again, perhaps from a newer backup. */
export async function restoreWithFaults(restore: Restore): Promise<void> {
  const { targetUrl, bucket, folder, random, log } = restore
  for (let attempt = 0; ; attempt++) {
    const fault = attempt < FAULTY_ATTEMPT_COUNT ? random.pick(['kill', 'lose'] as const) : null
    const faultAt = 1 + random.below(REQUEST_COUNT)
    const { exit, signal, stderr, requestCount } = await runRestore(restore, fault, faultAt)
    log(`restore, fault ${fault} at request ${faultAt}: ${signal ?? exit}`)
    if (exit === 0) return
    expect(fault !== null && requestCount >= faultAt, stderr).toBe(true)
    expect(signal ?? exit, stderr).toBe(fault === 'kill' ? 'SIGKILL' : 1)
    const deleted = await runHere(['influx', 'bucket', 'delete', '-n', bucket, '--host', targetUrl], {
      environment: environmentIn(folder),
    })
    if (deleted.exit !== 0) expect(deleted.stderr).toContain('not found')
    restore.onDeleted()
    if (random.chance(0.5)) await restore.changeSource()
  }
}

/** The command reaches the target through a proxy. The fault comes after the target has done the work of that request. */
async function runRestore(restore: Restore, fault: 'kill' | 'lose' | null, faultAt: number) {
  const { folder, sourceFolder, targetUrl } = restore
  let requestCount = 0
  const writes: Promise<void>[] = []
  const proxy = createServer((from, to) => {
    const number = ++requestCount
    const onward = request(targetUrl + from.url, { method: from.method, headers: from.headers }, async (answer) => {
      const body = await buffer(answer)
      if (number % 5 === 0) await writes[writes.push(restore.writeTarget()) - 1]
      if (fault === null || number !== faultAt) to.writeHead(answer.statusCode!, answer.headers).end(body)
      else if (fault === 'kill') child.kill('SIGKILL')
      else to.destroy()
    })
    onward.on('error', () => to.destroy())
    from.on('error', () => onward.destroy()).pipe(onward)
  })
  const args = ['influx', 'restore', sourceFolder, '--host', await listen(proxy)]
  const child = spawnBin(args, { cwd: folder, environment: environmentIn(folder) })
  try {
    return { ...(await outcomeOf(child)), requestCount }
  } finally {
    proxy.close().closeAllConnections()
    await Promise.all(writes)
  }
}

/** A killed command leaves its temporary files. */
function environmentIn(folder: string) {
  return {
    TMPDIR: folder,
    XDG_STATE_HOME: folder,
    INFLUX_CONFIGS_PATH: join(folder, 'configs'),
    INFLUX_TOKEN: 'unchecked',
  }
}
