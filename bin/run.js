#!/usr/bin/env node
// A CommonJS file on purpose: Node reads an ES module entry through libuv's thread pool, and the size of the pool is
// fixed at its first use. Here nothing has touched it yet.
const isServing = process.argv[2] === 'serve'
// An interrupted check has not passed.
require('./early-signals.js').handleEarlySignals(isServing && !process.argv.includes('--check'))

if (Number.parseInt(process.versions.node, 10) < 26) {
  process.stderr.write(`hyperbyte: needs Node.js 26 or newer, this is ${process.version} (${process.execPath})\n`)
  process.exit(1)
}

const path = require('node:path')
const root = path.dirname(__dirname)
if (!require('node:fs').existsSync(path.join(root, 'bundle'))) {
  process.stderr.write(`hyperbyte: not built yet; run "npm install" in ${root} first\n`)
  process.exit(1)
}

const fault = require('./platform-fault.js').platformFault(process)
if (fault !== null) {
  // Commands that only talk to a server may work.
  process.stderr.write(`${isServing ? 'hyperbyte serve' : 'warning'}: ${fault}\n`)
  if (isServing) process.exit(1)
} else if (isServing && process.platform === 'darwin') {
  // macOS is untested, and LevelDB's compactions use fsync, which there leaves the data in the cache of the drive.
  process.stderr.write('warning: on macOS a power loss can lose acknowledged writes; keep real data on Linux\n')
}

// The shares of src/engine/domain/work/thread-pool.ts need this size. With fewer threads, queries could stop the write-ahead log.
process.env.UV_THREADPOOL_SIZE = String(Math.max(26, Number.parseInt(process.env.UV_THREADPOOL_SIZE, 10) || 0))

fillUserFacts(process.env)
const load = require('./load-bundle.js').loadBundle()
load('./start-program.js').startProgram(root)

/** A user may have no entry in the system's list, as in bare containers; libraries ask for home and shell, and fail. */
function fillUserFacts(environment) {
  if (environment.HOME && environment.SHELL !== undefined) return
  const facts = { homedir: '/', shell: '' }
  try {
    Object.assign(facts, require('node:os').userInfo())
  } catch {}
  environment.HOME ||= facts.homedir
  environment.SHELL ??= facts.shell ?? ''
}
