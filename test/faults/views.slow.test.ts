/**
 * The model of test/engine/views/view-model.ts on real servers, with kill -9. The long form runs for ten minutes on one node, and as long
 * on three; HYPERBYTE_VIEW_SECONDS sets another time.
 */

import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { TestCluster } from '../cluster/test-cluster.js'
import { runViewModel, type ViewWorld } from '../engine/views/view-model.js'
import { requireBuild } from '../support/built-bin.js'
import { pollUntil } from '../support/poll-until.js'
import { repetitions } from '../support/repetitions.js'
import { serveBin, stopServed } from '../support/serve-bin.js'

const RUN_MS = 1000 * Number(process.env['HYPERBYTE_VIEW_SECONDS'] ?? repetitions({ short: 0, long: 600 }))
const TIMEOUT = { timeout: RUN_MS + 600_000 }
const ENVIRONMENT = {
  HYPERBYTE_CONTINUOUS_QUERIES_RUN_INTERVAL: '100ms',
  HYPERBYTE_DATA_FLUSH_AGE_MAX: '2s',
}

interface Series {
  readonly name: string
  readonly tags?: Record<string, string>
  readonly columns: readonly string[]
  readonly values?: readonly (readonly unknown[])[]
}

beforeAll(requireBuild)

/** Tries again while a node starts or the cluster elects a leader. */
async function post(url: string, body: string | URLSearchParams): Promise<string> {
  let answer = ''
  await pollUntil(
    async () => {
      const response = await fetch(url, { method: 'POST', body }).catch(() => null)
      answer = (await response?.text()) ?? 'no answer'
      return response?.ok === true && !answer.includes('"error":')
    },
    () => `${body}: ${answer}`,
  )
  return answer
}

async function run(nodeCount: number, urlOf: (node: number) => string, crash: ViewWorld['crash']): Promise<void> {
  const ask: ViewWorld['ask'] = async (node, q) => {
    const answer = await post(`${urlOf(node)}/query`, new URLSearchParams({ q, db: 'db', epoch: 's' }))
    return ((JSON.parse(answer).results[0].series ?? []) as Series[]).flatMap(
      ({ name, tags, columns, values = [] }) => {
        const title = [name, ...Object.entries(tags ?? {}).map((tag) => tag.join('='))].join(' ')
        return values.map((row) => `${title} | ${row.map((value, i) => `${columns[i]}=${value}`).join(' ')}`)
      },
    )
  }
  const world: ViewWorld = {
    nodeCount,
    nowS: () => Math.floor(Date.now() / 1000),
    ask,
    write: async (node, lines) => void (await post(`${urlOf(node)}/write?db=db`, lines)),
    crash,
    idle: (random) => sleep(random.below(200)),
    settle: async (complaint) => {
      let last: string | null = null
      await pollUntil(
        async () => {
          last = await complaint()
          return last === null
        },
        () => String(last),
      )
    },
  }
  await ask(1, 'CREATE DATABASE db')
  const endMs = performance.now() + RUN_MS
  const roundCount = await runViewModel(world, (round) => round >= 2 && performance.now() > endMs)
  if (RUN_MS > 0) console.log(`${roundCount} rounds on ${nodeCount} nodes`)
  const metrics = await (await fetch(`${urlOf(nodeCount)}/metrics`)).text()
  expect(metrics).toContain('hyperbyte_view_failing{database="db",view="sums"} 0')
}

test('views on one node survive kill -9', TIMEOUT, async () => {
  const dataDir = await mkdtemp(path.join(tmpdir(), 'hyperbyte-views-'))
  const start = () => serveBin(['--data-dir', dataDir], { environment: ENVIRONMENT })
  let server = await start()
  onTestFinished(async () => {
    await stopServed(server, 'SIGKILL')
    await rm(dataDir, { recursive: true, force: true })
  })
  const crash = async (): Promise<void> => {
    await stopServed(server, 'SIGKILL')
    server = await start()
  }
  await run(1, () => server.url, crash)
})

test('views on three nodes survive kill -9 and changes of leader', TIMEOUT, async () => {
  const cluster = await TestCluster.start(ENVIRONMENT)
  const crash = async (node: number): Promise<void> => {
    await cluster.stop(node, 'SIGKILL')
    await cluster.startNode(node)
  }
  await run(3, (node) => cluster.urlOf(node), crash)
})
