// Preloaded into a process: kills it right after its Nth rename or synchronous write of a file. KILL_AT is N.
const fs = require('node:fs')

let countLeft = Number(process.env.KILL_AT)
const count = () => --countLeft === 0 && process.kill(process.pid, 'SIGKILL')

for (const name of ['appendFileSync', 'writeFileSync', 'renameSync']) {
  const run = fs[name]
  fs[name] = (...args) => {
    run(...args)
    count()
  }
}
const { rename } = fs.promises
fs.promises.rename = (...args) => rename(...args).then(() => void count())
require('node:module').syncBuiltinESMExports()
