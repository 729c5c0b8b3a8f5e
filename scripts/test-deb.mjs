// `npm run test:release -- deb`: boots a fresh Debian 12 in a container without a network, and runs test/packaging/debian-package.sh in it.
// Needs root, the packages mmdebstrap and systemd-container, and access to a Debian mirror and the npm registry.
import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { ROOT } from './prepare.mjs'

/** The container has no network, so it also needs the package's one dependency that a minimal Debian lacks. */
const TOOLS = 'libatomic1,systemd,systemd-sysv,dbus,curl,man-db,bash-completion,zsh,fish'

function run(command, ...args) {
  execFileSync(command, args, { cwd: ROOT, stdio: ['ignore', 'inherit', 'inherit'] })
}

const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-debian-'))
const root = path.join(folder, 'root')
try {
  run('mmdebstrap', '--quiet', '--variant=minbase', `--include=${TOOLS}`, 'bookworm', root)
  const target = ['--out', path.join(root, 'srv')]
  for (const revision of ['1', '2']) run(process.execPath, 'scripts/package-deb.mjs', ...target, '--revision', revision)
  copyFileSync(path.join(ROOT, 'test/packaging/debian-package.sh'), path.join(root, 'srv/test.sh'))
  copyFileSync(path.join(ROOT, 'test/packaging/assertions.sh'), path.join(root, 'srv/assertions.sh'))
  const container = ['--quiet', '--register=no', '--keep-unit', '--private-network', '--directory', root]
  run(
    'systemd-nspawn',
    ...container,
    '--console=read-only',
    '--boot',
    'systemd.run=/srv/test.sh',
    'systemd.show_status=no',
  )
  // The container also exits with code 0 when something shuts it down early.
  if (!existsSync(path.join(root, 'srv/passed'))) throw new Error('the test of the package did not finish')
  console.log('the Debian package works')
} catch (error) {
  console.error(error.message)
  process.exitCode = 1
} finally {
  rmSync(folder, { recursive: true, force: true })
}
