// npm runs this when it installs the packages of a clone, or packs it: there may be no dist/ yet.
// Without the compiler, an install goes on: the clone may have been built elsewhere. Packing fails, because the package
// would have no program, or an old one.
import { spawnSync } from 'node:child_process'
import { createRequire } from 'node:module'

if (!hasCompiler()) {
  const way = wayToPack(process.env)
  console.error(`hyperbyte: not built, because typescript is not installed${way === null ? '' : `; ${way}`}`)
  process.exit(way === null ? 0 : 1)
}
const { status } = spawnSync('npm', ['run', '--silent', 'build'], {
  stdio: 'inherit',
  shell: process.platform === 'win32',
})
process.exit(status ?? 1)

function hasCompiler() {
  try {
    createRequire(import.meta.url).resolve('typescript/package.json')
    return true
  } catch {
    return false
  }
}

/** What to do instead; null when npm makes no package. */
function wayToPack({ npm_command: command, _PACOTE_NO_PREPARE_: gitAddress }) {
  // npm sets this variable while it prepares a git address. With --global it installs no packages in its clone.
  if (gitAddress) return 'run "npm pack" with the git address, then "npm install --global" with the file that it makes'
  return command === 'pack' || command === 'publish' ? 'run "npm ci" first' : null
}
