// Preloaded into a server: it speaks the cluster's protocol of the first release, as a node that is not upgraded yet.
import fs from 'node:fs'

const { readFileSync } = fs
fs.readFileSync = (file, ...rest) => {
  const content = readFileSync(file, ...rest)
  if (!/\/bundle\/.*\.js$/.test(file)) return content
  const text = String(content).replace(/PROTOCOL_VERSION = \d+/, 'PROTOCOL_VERSION = 4')
  return typeof content === 'string' ? text : Buffer.from(text)
}
