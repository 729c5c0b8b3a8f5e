// Handles signals from the program's first line on, whenever no other part listens for them.
// Without a handler, a SIGHUP would end a starting server, and the kernel would drop a SIGTERM for process 1 of a container.
const STOP_SIGNALS = { SIGINT: 2, SIGTERM: 15 }

exports.handleEarlySignals = (isServing) => {
  if (isServing) deferReloads()
  else if (process.pid !== 1) return
  for (const [signal, number] of Object.entries(STOP_SIGNALS)) {
    process.on(signal, () => {
      if (isUnhandled(signal)) process.exit(isServing ? process.exitCode : 128 + number)
    })
  }
}

/** The configuration may have changed since the start read it, so the first real listener gets the signal. */
function deferReloads() {
  let isPending = false
  process.on('SIGHUP', () => {
    isPending = isUnhandled('SIGHUP')
  })
  process.on('newListener', (event) => {
    if (event === 'SIGHUP' && isPending) process.kill(process.pid, 'SIGHUP')
  })
}

function isUnhandled(signal) {
  return process.listenerCount(signal) === 1
}
