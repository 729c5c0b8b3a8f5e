// Builds a past release from this repository's history, once.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import path from 'node:path'
import { ROOT } from './prepare.mjs'

/** Returns its folder. */
export function buildRelease(commit) {
  const folder = path.join(ROOT, 'build', `release-${commit}`)
  if (!existsSync(path.join(folder, 'man', 'hyperbyte.1'))) {
    mkdirSync(folder, { recursive: true })
    const archive = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: 2 ** 30 })
    execFileSync('tar', ['-x', '-C', folder], { input: archive })
    execFileSync('npm', ['ci', '--ignore-scripts'], { cwd: folder, stdio: 'inherit' })
    execFileSync('npm', ['run', '--silent', 'build'], { cwd: folder, stdio: 'inherit' })
  }
  return folder
}
