/** Asks one server for each panel of `fleet`, `home` and `steps`, in InfluxQL and in Flux. The languages take turns in going first. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { Random } from '../support/random.js'
import { BenchServer } from './bench-server.js'
import { getHead, HttpConnection, postHead, queryPath } from './http-connection.js'
import { writeRequests } from './load-file.js'
import { fluxOfPanel, steps } from './loads/flux-panels.js'
import type { Panel } from './loads/load.js'
import { REAL_LOADS } from './loads/real-loads.js'
import { sendLoad, startEmpty } from './measure-ingest.js'
import { type LoadOptions, scaleOf } from './measure-load.js'
import { DATABASE, type ServerKind } from './server-kinds.js'
import { median } from './statistics.js'

/** Medians. */
export type FluxResult = { load: string; panel: string; influxqlMs: number; fluxMs: number }

const STEPS_DAYS = 31
const WARM_UP_COUNT = 10
const SAMPLE_COUNT = 20
/** Grafana asks for this one. */
const DIALECT = { annotations: ['datatype', 'group', 'default'] }

export async function measureFlux(
  kind: ServerKind,
  options: Pick<LoadOptions, 'workDir' | 'seed' | 'scale'>,
): Promise<FluxResult[]> {
  const results: FluxResult[] = []
  const random = new Random(options.seed)
  const loads = {
    fleet: REAL_LOADS.fleet.create(scaleOf('fleet', options)),
    home: REAL_LOADS.home.create(scaleOf('home', options)),
    steps: steps({ ...scaleOf('home', options), days: STEPS_DAYS * options.scale }),
  }
  for (const [name, load] of Object.entries(loads)) {
    const file = writeRequests(join(options.workDir, `flux-${name}.txt`), load.requests())
    const filled = await startEmpty(kind, join(options.workDir, `flux-${name}`))
    await sendLoad(filled, file, load.connectionCount, { isRetried: true })
    await filled.stop()
    const server = await BenchServer.start(kind, filled.folder)
    const connection = await HttpConnection.open(server.port)
    for (const panel of load.panels) await timePanel(connection, panel, random, WARM_UP_COUNT)
    for (const panel of load.panels)
      results.push({ load: name, panel: panel.name, ...(await timePanel(connection, panel, random, SAMPLE_COUNT)) })
    connection.close()
    await server.kill()
    for (const path of [file.path, server.folder]) rmSync(path, { recursive: true })
  }
  return results
}

async function timePanel(connection: HttpConnection, panel: Panel, random: Random, count: number) {
  const samples: [number[], number[]] = [[], []]
  for (let round = 0; round < count; round++) {
    const influxql = panel.query(random)
    const flux = Buffer.from(JSON.stringify({ query: fluxOfPanel(panel.name, influxql), dialect: DIALECT }))
    const requests = [
      [getHead(`${queryPath(DATABASE, influxql)}&epoch=ms`)],
      [postHead('/api/v2/query', flux.length), flux],
    ]
    const bodies: Buffer[] = []
    for (const language of round % 2 === 0 ? [0, 1] : [1, 0]) {
      const startMs = performance.now()
      const { status, body } = await connection.send(requests[language]!)
      samples[language]!.push(performance.now() - startMs)
      if (status !== 200 || body.includes('error')) throw new Error(`${panel.name} fails: ${body.subarray(-300)}`)
      bodies[language] = body
    }
    if (bodies[0]!.includes('"values"') && !bodies[1]!.includes('\n,,')) throw new Error(`no rows for ${flux}`)
  }
  return { influxqlMs: median(samples[0]), fluxMs: median(samples[1]) }
}
