// `npm run test:release -- upgrade`: builds the last release from this repository's history, and upgrades a cluster of it to this build.
// It also restores generated repositories of that release. Arguments go to vitest.

import { spawnSync } from 'node:child_process'
import path from 'node:path'
import { buildRelease } from './build-release.mjs'
import { prepare, ROOT } from './prepare.mjs'

/** Release 0.9.0. */
const RELEASE = 'ec1af1f6'

const bin = path.join(buildRelease(RELEASE), 'bin', 'run.js')
prepare()
const env = { ...process.env, HYPERBYTE_TEST: 'all', HYPERBYTE_RELEASED_BIN: bin }
const files = [
  'test/cluster/upgrade.heavy.test.ts',
  'test/cluster/upgrade-buckets.heavy.test.ts',
  'test/operations/backup/timelines/generated.servers.test.ts',
]
const args = ['--no-install', 'vitest', 'run', ...files, ...process.argv.slice(2)]
process.exit(spawnSync('npx', args, { cwd: ROOT, stdio: 'inherit', env }).status ?? 1)
