// `npm run test:install`: installs the last commit with the commands of docs/installing.md, into a temporary prefix, and
// uses the program. Also checks that the forms which cannot work fail. It needs the package registry, and a few minutes.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { pathToFileURL } from 'node:url'
import { ROOT } from './prepare.mjs'

const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-install-'))
const prefix = path.join(folder, 'prefix')
// `npm run` passes its own settings on, and puts the compiler of this clone on the path.
const own = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_)|^npm_config_.*prefix$/.test(name))
const paths = process.env.PATH.split(path.delimiter).filter((each) => !each.endsWith('node_modules/.bin'))
const env = {
  ...Object.fromEntries(own),
  npm_config_prefix: prefix,
  npm_config_loglevel: 'error',
  PATH: [path.join(prefix, 'bin'), ...paths].join(path.delimiter),
  ROOT,
}

function run(commands) {
  console.error(commands)
  return spawnSync('sh', ['-ec', commands], { cwd: folder, env, encoding: 'utf8', maxBuffer: 2 ** 26 })
}

function succeed(commands) {
  const { status, stdout, stderr } = run(commands)
  assert.equal(status, 0, stderr)
  return stdout
}

function fail(commands, advice) {
  const { status, stderr } = run(commands)
  assert.notEqual(status, 0)
  assert.match(stderr, advice)
}

/** The file must carry the libraries themselves: npm 12 ignores a lock in a package. A range could bring one that needs a newer Node.js. */
function checkLibraries() {
  const { packages } = JSON.parse(readFileSync(path.join(ROOT, 'package-lock.json'), 'utf8'))
  const packed = new Set(succeed('tar -tzf hyperbyte-*.tgz').split('\n'))
  for (const [place, { version, dev, devOptional, optional }] of Object.entries(packages)) {
    if (place === '' || dev || devOptional || optional) continue
    const file = path.join(prefix, 'lib/node_modules/hyperbyte', place, 'package.json')
    assert.ok(existsSync(file), `${place} is not installed`)
    if (/@duckdb|detect-libc/.test(place)) continue
    assert.ok(packed.has(`package/${place}/package.json`), `${place} is not in the file`)
    assert.equal(JSON.parse(readFileSync(file, 'utf8')).version, version, place)
  }
}

try {
  const url = `${pathToFileURL(ROOT).href.replace(/\/$/, '')}#${succeed('git -C "$ROOT" rev-parse HEAD').trim()}`
  fail('git clone -q "$ROOT" clone; cd clone; npm pack', /run "npm ci" first/)
  fail(`npm install --global --prefix other 'git+${url}'`, /run "npm pack" with the git address/)
  const [, documented] = /```sh\n(.*?)\n```/s.exec(readFileSync(path.join(ROOT, 'docs/installing.md'), 'utf8'))
  succeed(documented.replace('git+URL', `'git+${url}'`))
  checkLibraries()
  succeed('echo "m v=42 1" > m.lp; prefix/bin/hyperbyte import m.lp --data-dir data -d db --create-database')
  assert.match(succeed('prefix/bin/hyperbyte query --data-dir data -d db "SELECT v FROM m"'), /\b42\b/)
  console.log('the installed package works')
} finally {
  rmSync(folder, { recursive: true, force: true })
}
