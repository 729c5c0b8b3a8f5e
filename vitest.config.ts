import { defineConfig } from 'vitest/config'

// Fast tests are *.test.ts. Tests that start processes, wait for an influxd or take seconds are *.slow.test.ts
// and run only in `npm test`.
const isSlowIncluded = process.env['HYPERBYTE_TEST'] === 'all'

export default defineConfig({
  test: {
    // Patterns are relative to `dir`, also to one that the command line gives.
    dir: 'test',
    include: ['**/*.test.ts', '**/*.test.tsx'],
    exclude: isSlowIncluded ? [] : ['**/*.slow.test.ts'],
    setupFiles: ['test/support/explain-timeout.ts'],
    globalSetup: ['test/support/temporary-folder.ts'],
    experimental: { fsModuleCache: true },
    pool: 'forks',
    // A larger young generation saves a tenth of the CPU time.
    execArgv: ['--max-semi-space-size=64', '--min-semi-space-size=32'],
    // Fast tests share two processes, one module cache each: 12 s instead of 33 s. Slow ones get a process of their own.
    isolate: isSlowIncluded,
    maxWorkers: 2,
    // A machine that does other things as well makes a test slow, not wrong.
    testTimeout: isSlowIncluded ? 300_000 : 60_000,
    hookTimeout: 300_000,
    expect: { poll: { timeout: 30_000 } },
  },
})
