// `npm run build`. It writes
//   build/kernel.wasm   the kernel
//   bundle/             the program, which bin/run.js starts and the packages ship
//   dist/               each module of src as JavaScript, for tests and scripts
//   oclif.manifest.json and man/
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { checkMachine } from './prepare.mjs'

checkMachine()
process.chdir(fileURLToPath(new URL('..', import.meta.url)))
rmSync('dist', { recursive: true, force: true })
const results = await Promise.all([
  runInTurn(['node_modules/typescript/bin/tsc', '-p', 'tsconfig.build.json']),
  runInTurn(['scripts/build-kernel.mjs'], ['scripts/build-bundle.mjs'], ['scripts/build-manifest.mjs']),
])
process.exitCode = results.every(Boolean) && (await runInTurn(['scripts/build-man-pages.mjs'])) ? 0 : 1

/** Each step is the arguments of Node. Returns whether all succeeded. */
async function runInTurn(...steps) {
  for (const args of steps) {
    const [status] = await once(spawn(process.execPath, args, { stdio: 'inherit' }), 'exit')
    if (status !== 0) return false
  }
  return true
}
