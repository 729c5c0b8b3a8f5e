/** Preloaded into a server. The file `DATA_DIR.clock` has the error of its wall clock in milliseconds, and `DATA_DIR.clock.seen` confirms it. */

const { existsSync, readFileSync, writeFileSync } = require('node:fs')
const { isMainThread } = require('node:worker_threads')

const file = `${process.argv[process.argv.indexOf('--data-dir') + 1]}.clock`
const { now } = Date
let errorMs = 0

function read() {
  const text = existsSync(file) ? readFileSync(file, 'utf8') : ''
  if (text === '') return
  errorMs = Number(text)
  if (!existsSync(`${file}.seen`) || readFileSync(`${file}.seen`, 'utf8') !== text) writeFileSync(`${file}.seen`, text)
}

if (isMainThread) {
  read()
  setInterval(read, 100).unref()
  Date.now = () => now() + errorMs
}
