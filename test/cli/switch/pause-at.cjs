// Preloaded into a server: after it has printed the text in PAUSE_AT, it blocks until its stdin is closed.
const { readFileSync } = require('node:fs')

const write = process.stderr.write.bind(process.stderr)
process.stderr.write = (text, ...rest) => {
  const result = write(text, ...rest)
  if (text.includes(process.env.PAUSE_AT)) readFileSync(0)
  return result
}
