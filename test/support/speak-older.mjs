// Preloaded into a server: it speaks the cluster's protocol of the first release, as a node that is not upgraded yet.
// A query such as `?9` in the URL of this file names another version.
import fs from 'node:fs'

const VERSION = new URL(import.meta.url).search.slice(1) || 4
const { readFileSync } = fs
fs.readFileSync = (file, ...rest) => {
  const content = readFileSync(file, ...rest)
  if (!/\/bundle\/.*\.js$/.test(file)) return content
  const text = String(content).replace(/PROTOCOL_VERSION = \d+/, `PROTOCOL_VERSION = ${VERSION}`)
  return typeof content === 'string' ? text : Buffer.from(text)
}
