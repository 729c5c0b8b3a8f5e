import { availableParallelism } from 'node:os'
import path from 'node:path'
import { defineConfig, type Plugin, type TestProjectInlineConfiguration } from 'vitest/config'
import { LongestFirst } from './test/support/longest-first.js'

// A file's suffix chooses its project; CONTRIBUTING.md has the table.
// HYPERBYTE_TEST unset: the quick and the thorough tests. `all`: also those that start servers or take many seconds.
// `built`: the same, and tests import `dist` in place of `src`. The test scripts use that, because they have just built.
// `long`: like `all`, with all repetitions. With HYPERBYTE_TEST_BUILT, any mode imports `dist`, whose engine has its threads.
const mode = process.env['HYPERBYTE_TEST']
const isBuilt = mode === 'built' || process.env['HYPERBYTE_TEST_BUILT'] !== undefined
const isSlowIncluded = mode !== undefined
/** A machine that does other things as well makes a test slow, not wrong. A long form does up to hundreds of times the work. */
const SLOW_TIMEOUT_MS = mode === 'long' ? 3_600_000 : 300_000

/** These need a ClickHouse; see vitest.clickhouse.config.ts. */
const CLICKHOUSE = 'clickhouse/**'

const SOURCE = path.join(import.meta.dirname, 'src', path.sep)
const BUILT = path.join(import.meta.dirname, 'dist', path.sep)

/** V8 would collect the whole heap after each few engines, because of their buffers. */
const FEWER_COLLECTIONS = ['--external-memory-accounted-in-global-limit', '--initial-old-space-size=512']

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

/** scripts/run-vitest.mjs reads the JSON. A live summary would overwrite what the static checks print beside it. */
export const REPORTING = process.env['TEST_COSTS'] && {
  reporters: [['default', { summary: false }], './scripts/json-reporter.mjs'],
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
      maxWorkers: Math.min(availableParallelism(), 8),
      // A larger young generation saves a tenth of the CPU time.
      execArgv: ['--max-semi-space-size=64', '--min-semi-space-size=32', ...FEWER_COLLECTIONS],
      fsModuleCache: !isBuilt,
      server: { deps: { external: [new RegExp(`^${BUILT.replace(/\W/g, '\\$&')}`)] } },
      testTimeout: isSlowIncluded ? SLOW_TIMEOUT_MS : 120_000,
      hookTimeout: SLOW_TIMEOUT_MS,
      expect: {
        poll: {
          timeout: isSlowIncluded ? 90_000 : 30_000,
          interval: ['servers', 'alone', 'heavy'].includes(name) ? 200 : 50,
        },
      },
      ...test,
    },
  }
}

/** vitest runs the groups in turn, so the timeouts of real clusters do not compete with tests that compute. */
const SUFFIXES = {
  thorough: {},
  slow: {},
  // With `vi.mock`, a file can neither share modules nor import `dist`.
  mocked: { isolate: true },
  servers: { maxWorkers: 6, sequence: { groupOrder: 1 } },
  alone: { maxWorkers: 1, sequence: { groupOrder: 2 } },
  heavy: { maxWorkers: 4, sequence: { groupOrder: 3 } },
}

const filesWith = (suffix: string): string => `**/*.${suffix}.test.{ts,tsx}`

// Without a PATH, a quick test fails if it needs another program than Node.
const quick = project('quick', {
  include: ['**/*.test.{ts,tsx}'],
  exclude: [...Object.keys(SUFFIXES).map(filesWith), CLICKHOUSE],
  env: { PATH: '/nonexistent' },
})
const [thorough, ...slow] = Object.entries(SUFFIXES).map(([suffix, test]) =>
  project(suffix, { include: [filesWith(suffix)], ...test }),
)

export default defineConfig({
  test: {
    sequence: { sequencer: LongestFirst },
    globalSetup: ['scripts/build-kernel.mjs', 'test/support/temporary-folder.ts', 'test/support/built-bin.ts'],
    ...REPORTING,
    projects: isSlowIncluded ? [quick, thorough, ...slow] : [quick, thorough],
  },
})
