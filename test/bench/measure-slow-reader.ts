/** Measures how much our server grows while a client slowly reads an answer of ten million rows, or of all rows if there are fewer. */
import { once } from 'node:events'
import { get, type IncomingMessage } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import { BenchServer } from './bench-server.js'
import { LOAD_START_S, type LoadShape, rowCountOf } from './devops-load.js'
import { queryPath } from './http-connection.js'
import { loadedFolder } from './measure-ingest.js'
import { DATABASE, type ServerKind } from './server-kinds.js'

export type SlowReaderResult = { rowCount: number; peakGrowthBytes: number }

const ROW_COUNT = 10_000_000
const BYTES_PER_MS = 1000
/** The server ends a query after 30 s. */
const READING_MS = 25_000
const SAMPLE_MS = 20

export async function measureSlowReader(
  kind: ServerKind,
  { workDir, shape }: { workDir: string; shape: LoadShape },
): Promise<SlowReaderResult> {
  const rowCount = Math.min(ROW_COUNT, rowCountOf(shape))
  const endS = LOAD_START_S + Math.ceil((shape.hours * 3600 * rowCount) / rowCountOf(shape))
  const server = await BenchServer.start(kind, loadedFolder(workDir, kind))
  await waitUntilIdle(server)
  const samples = [server.usage().rssBytes]
  const timer = setInterval(() => samples.push(server.usage().rssBytes), SAMPLE_MS)
  try {
    await readSlowly(server, `SELECT * FROM cpu WHERE time < ${endS}s`)
  } finally {
    clearInterval(timer)
    await server.stop()
  }
  return { rowCount, peakGrowthBytes: Math.max(...samples) - samples[0]! }
}

/** After its start the server fills its cache, which is not the reader's doing. */
async function waitUntilIdle(server: BenchServer): Promise<void> {
  for (let before = -1; server.usage().cpuSeconds - before > 0.1; await sleep(2000)) before = server.usage().cpuSeconds
}

async function readSlowly({ port }: BenchServer, text: string): Promise<void> {
  const request = get({ host: '127.0.0.1', port, path: `${queryPath(DATABASE, text)}&chunked=true` })
  const [answer] = (await once(request, 'response')) as [IncomingMessage]
  const endMs = performance.now() + READING_MS
  for await (const bytes of answer as AsyncIterable<Buffer>) {
    if (bytes.includes('"error"')) throw new Error(`${text}: ${bytes.subarray(-200)}`)
    if (performance.now() > endMs) return
    await sleep(bytes.length / BYTES_PER_MS)
  }
}
