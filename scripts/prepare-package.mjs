// npm runs this when it installs the packages of a clone, packs it, or installs a git address: there may be no bundle/ yet.
// Without the build tools, an install in a clone goes on: the clone may have been built elsewhere. Packing fails, because the
// package would have no program, or an old one.
import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
// npm sets the second variable while it prepares a git address.
const { npm_command: command, _PACOTE_NO_PREPARE_: gitAddress } = process.env

if (!existsSync(`${ROOT}node_modules/rolldown`)) {
  if (!gitAddress) {
    const isPacking = command === 'pack' || command === 'publish'
    console.error(`hyperbyte: not built, because its tools are not installed${isPacking ? '; run "npm ci" first' : ''}`)
    process.exit(isPacking ? 1 : 0)
  }
  // With --global, npm installs no packages in its temporary clone, and passes that setting on.
  npm(
    'ci',
    '--global=false',
    '--location=project',
    `--prefix=${ROOT}`,
    '--include=dev',
    '--ignore-scripts',
    '--no-audit',
  )
}
npm('run', '--global=false', '--location=project', `--prefix=${ROOT}`, '--silent', 'build')

function npm(...args) {
  const { status } = spawnSync('npm', args, { cwd: ROOT, stdio: 'inherit', shell: process.platform === 'win32' })
  if (status !== 0) process.exit(status ?? 1)
}
