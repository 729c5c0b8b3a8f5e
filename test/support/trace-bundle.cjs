// Preloaded into the program: writes the files of the bundle that it reads, and its native libraries, to the file TRACE_FILE.
const fs = require('node:fs')

const files = []
const { readFileSync } = fs
fs.readFileSync = (file, ...rest) => {
  const content = readFileSync(file, ...rest)
  if (String(file).includes('/bundle/')) files.push(String(file))
  return content
}
process.on('exit', () => {
  const native = Object.keys(require.cache).filter((file) => file.endsWith('.node'))
  fs.writeFileSync(process.env.TRACE_FILE, JSON.stringify([...files, ...native]))
})
