// `npm run release`: builds the files of a release in build/release, and prints their checksums. It publishes and tags nothing.
// `--node DIR` and `--revision NUMBER` go to package-deb.mjs. See docs/internals/releasing.md.
import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { prepare, ROOT } from './prepare.mjs'

const OUT = path.join(ROOT, 'build/release')

process.chdir(ROOT)
try {
  const { version } = JSON.parse(readFileSync('package.json', 'utf8'))
  checkSource(version)
  prepare()
  rmSync(OUT, { recursive: true, force: true })
  mkdirSync(OUT, { recursive: true })
  pack()
  run(process.execPath, ['scripts/package-deb.mjs', ...process.argv.slice(2), '--out', OUT])
  copyFileSync('bundle/sbom.cdx.json', path.join(OUT, `hyperbyte-${version}.cdx.json`))
  copyFileSync('bundle/LICENSES.txt', path.join(OUT, 'LICENSES.txt'))
  const sums = run('sha256sum', readdirSync(OUT).sort(), OUT)
  writeFileSync(path.join(OUT, 'SHA256SUMS'), sums)
  console.log(`${sums}built ${version} from ${run('git', ['rev-parse', 'HEAD']).trim()} in ${OUT}`)
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
}

/** npm's trusted publishing accepts only a package that names the repository whose workflow publishes it. */
function pack() {
  const { GITHUB_SERVER_URL: server, GITHUB_REPOSITORY: repository } = process.env
  const committed = readFileSync('package.json')
  try {
    if (repository) run('npm', ['pkg', 'set', 'repository.type=git', `repository.url=git+${server}/${repository}.git`])
    run('npm', ['pack', '--loglevel=error', '--pack-destination', OUT])
  } finally {
    writeFileSync('package.json', committed)
  }
}

function checkSource(version) {
  const changes = run('git', ['status', '--porcelain'])
  if (changes !== '') throw new Error(`a release is built from a commit; commit or remove these changes:\n${changes}`)
  const versions = {
    'CHANGELOG.md': /^## (\S+)/m.exec(readFileSync('CHANGELOG.md', 'utf8'))?.[1],
    'package-lock.json': JSON.parse(readFileSync('package-lock.json', 'utf8')).version,
    'oclif.manifest.json': JSON.parse(readFileSync('oclif.manifest.json', 'utf8')).version,
  }
  for (const [file, found] of Object.entries(versions)) {
    if (found !== version)
      throw new Error(`${file} has the version ${found}, not ${version}; see docs/internals/releasing.md`)
  }
}

function run(command, args, cwd = ROOT) {
  return execFileSync(command, args, { cwd, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] })
}
