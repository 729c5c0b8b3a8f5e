// `npm run test:upgrade`: builds the first release with clusters from this repository's history, and upgrades a cluster of it to this build.
import { execFileSync, spawnSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import { prepare, ROOT } from './prepare.mjs'

const RELEASE = 'f0c6fa6d'

const folder = path.join(ROOT, 'build', `release-${RELEASE}`)
if (!existsSync(path.join(folder, 'man', 'hyperbyte.1'))) {
  mkdirSync(folder, { recursive: true })
  const archive = execFileSync('git', ['archive', RELEASE], { cwd: ROOT, maxBuffer: 2 ** 30 })
  execFileSync('tar', ['-x', '-C', folder], { input: archive })
  execFileSync('npm', ['ci', '--ignore-scripts'], { cwd: folder, stdio: 'inherit' })
  execFileSync('npm', ['run', '--silent', 'build'], { cwd: folder, stdio: 'inherit' })
}
prepare()
const env = { ...process.env, HYPERBYTE_TEST: 'all', HYPERBYTE_RELEASED_BIN: path.join(folder, 'bin', 'run.js') }
const args = ['--no-install', 'vitest', 'run', 'test/cluster/upgrade.slow.test.ts']
process.exit(spawnSync('npx', args, { cwd: ROOT, stdio: 'inherit', env }).status ?? 1)
