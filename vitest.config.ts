import path from 'node:path'
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config'

// HYPERBYTE_TEST unset: the fast tests, *.test.ts. `all`: also *.slow.test.ts, which start processes or take seconds.
// `built`: the same, and tests import `dist` in place of `src`. `npm test` uses that, because it has just built.
// `long`: like `all`, with all repetitions. With HYPERBYTE_TEST_BUILT, any mode imports `dist`, whose engine has its threads.
const mode = process.env['HYPERBYTE_TEST']
const isBuilt = mode === 'built' || process.env['HYPERBYTE_TEST_BUILT'] !== undefined
const isSlowIncluded = mode !== undefined

const SLOW = '**/*.slow.test.ts'
/** These need a ClickHouse; see vitest.clickhouse.config.ts. */
const CLICKHOUSE = 'clickhouse/**'
/** Slow tests that mostly wait: for other processes, elections, timeouts or a terminal. */
const WAITING = [
  `{cli,cluster,commands,deploy,docs,faults,operator,packaging,tui}/${SLOW}`,
  `{conformance/clients,daemon,operations/backfill,operations/backup/store}/${SLOW}`,
  'product/processes.slow.test.ts',
]
/** Slow tests that move hundreds of megabytes or start dozens of servers. `npm test` leaves them to `npm run test:heavy`. */
const HEAVY = [
  'cluster/{backup,clients,continuous-queries,copy-files,damaged-file,damaged-wal,long-raft-log,lost-day,lost-directory,repair,rollups,same-points,upgrade}',
  'engine/{full-disk,long-texts,repairs/crashes,storage/late-points}',
  'faults/{backup-troubles,cluster,copied-files,disk-errors,heavy-statements,little-memory,restore-kills,tier-kills}',
  'commands/tier',
  'operations/backfill/{from-files,operate-backfill}',
  'operations/rows/awkward-source',
  'operator/real-nodes',
  'simulator/repair-world',
].map((name) => `${name}.slow.test.ts`)
/** Load balancers give up on a node after seconds, so `npm run test:heavy` runs these before its other tests. */
const URGENT = ['deploy/load-balancers.slow.test.ts']
/** These use `vi.mock`, so they can neither share modules nor import `dist`. */
const MOCKING = ['engine/recovery/owners.slow.test.ts', 'simulator/commit-by-counting.slow.test.ts']

const SOURCE = path.join(import.meta.dirname, 'src', path.sep)
const BUILT = path.join(import.meta.dirname, 'dist', path.sep)

/** Node runs `dist` itself, which is faster than vitest's transformed modules. */
const importBuilt: Plugin = {
  name: 'import-built',
  enforce: 'pre',
  resolveId(name, importer) {
    if (importer === undefined || !name.startsWith('.')) return null
    const file = path.resolve(path.dirname(importer), name)
    return file.startsWith(SOURCE) ? file.replace(SOURCE, BUILT) : null
  },
}

export function project(name: string, test: TestProjectInlineConfiguration['test']): TestProjectInlineConfiguration {
  return {
    plugins: isBuilt && !test?.isolate ? [importBuilt] : [],
    test: {
      name,
      dir: 'test',
      setupFiles: ['test/support/explain-timeout.ts', 'test/support/around-file.ts'],
      pool: 'forks',
      // The files of a worker share its modules, so a test must undo what it changes in them.
      isolate: false,
      maxWorkers: 2,
      // A larger young generation saves a tenth of the CPU time.
      execArgv: ['--max-semi-space-size=64', '--min-semi-space-size=32'],
      experimental: { fsModuleCache: !isBuilt },
      server: { deps: { external: [new RegExp(`^${BUILT.replace(/\W/g, '\\$&')}`)] } },
      // A machine that does other things as well makes a test slow, not wrong.
      testTimeout: isSlowIncluded ? 300_000 : 120_000,
      hookTimeout: 300_000,
      expect: {
        poll: {
          timeout: isSlowIncluded ? 90_000 : 30_000,
          interval: ['waiting', 'urgent', 'heavy'].includes(name) ? 200 : 50,
        },
      },
      ...test,
    },
  }
}

const fast = project('fast', { include: ['**/*.test.{ts,tsx}'], exclude: [SLOW, CLICKHOUSE] })
const slow = [
  project('computing', { include: [SLOW], exclude: [...WAITING, ...MOCKING, ...HEAVY] }),
  project('mocking', { include: MOCKING, isolate: true }),
  // vitest runs the groups in turn. `npm test` runs this one beside the first, in a second vitest.
  project('waiting', { include: WAITING, exclude: [...URGENT, ...HEAVY], maxWorkers: 6, sequence: { groupOrder: 1 } }),
  project('urgent', { include: URGENT, sequence: { groupOrder: 2 } }),
  project('heavy', { include: HEAVY, maxWorkers: 4, sequence: { groupOrder: 3 } }),
]

export default defineConfig({
  test: {
    globalSetup: ['scripts/build-kernel.mjs', 'test/support/temporary-folder.ts', 'test/support/built-bin.ts'],
    // `npm test` runs several vitests, whose live summaries would overwrite each other on a terminal.
    ...(mode === 'built' && { reporters: [['default', { summary: false }], 'json'] }),
    projects: isSlowIncluded ? [fast, ...slow] : [fast],
  },
})
