// `npm run test:upgrade`: builds each release with clusters from this repository's history, and upgrades a cluster of it to this build.
// Arguments go to vitest.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import { prepare, ROOT } from './prepare.mjs'

/** Oldest first. All but the first have materialized views. From the third on, they have rollups and repairs. */
const RELEASES = ['f0c6fa6d', '2f0555ec', '7f31d582', 'e2bd38fc']

const bins = RELEASES.map(buildRelease)
prepare()
const env = { ...process.env, HYPERBYTE_TEST: 'all', HYPERBYTE_RELEASED_BINS: bins.join(path.delimiter) }
const args = ['--no-install', 'vitest', 'run', 'test/cluster/upgrade.heavy.test.ts', ...process.argv.slice(2)]
process.exit(spawnSync('npx', args, { cwd: ROOT, stdio: 'inherit', env }).status ?? 1)

/** Returns its entry. */
function buildRelease(commit) {
  const folder = path.join(ROOT, 'build', `release-${commit}`)
  if (!existsSync(path.join(folder, 'man', 'hyperbyte.1'))) {
    mkdirSync(folder, { recursive: true })
    const archive = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: 2 ** 30 })
    execFileSync('tar', ['-x', '-C', folder], { input: archive })
    execFileSync('npm', ['ci', '--ignore-scripts'], { cwd: folder, stdio: 'inherit' })
    execFileSync('npm', ['run', '--silent', 'build'], { cwd: folder, stdio: 'inherit' })
  }
  return path.join(folder, 'bin', 'run.js')
}
