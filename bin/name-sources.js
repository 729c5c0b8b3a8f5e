// Makes stack traces name the files of src, and not those of bundle/. V8 formats a trace when it is first read, and only then
// does this read a source map. Node's `--enable-source-maps` would read them all at each start.
const { readFileSync } = require('node:fs')
const path = require('node:path')
const { gunzipSync } = require('node:zlib')

const ROOT = path.dirname(__dirname)
/** load-bundle.js gives a file a relative name, and `require` an absolute one. */
const PLACES = new RegExp(`(?<=[ (])(?:${ROOT.replace(/\W/g, '\\$&')}/)?(bundle/[^:\\n]+\\.js):(\\d+):(\\d+)`, 'g')

exports.nameSourcesInTraces = () => {
  const format = Error.prepareStackTrace
  if (typeof format !== 'function') return
  Error.prepareStackTrace = (error, frames) => format(error, frames).replace(PLACES, sourceOf)
}

/** A parsed map takes megabytes, so the garbage collector may take it back. */
const maps = new Map()
const knownPlaces = new Map()

function sourceOf(place, name, line, column) {
  if (!knownPlaces.has(place)) knownPlaces.set(place, lookUp(path.join(ROOT, name), line, column) ?? place)
  return knownPlaces.get(place)
}

/** Null without a map: a file that has only libraries has none. */
function lookUp(file, line, column) {
  try {
    const { originalSource, originalLine, originalColumn } = mapOf(file).findEntry(line - 1, column - 1)
    return `${path.resolve(path.dirname(file), originalSource)}:${originalLine + 1}:${originalColumn + 1}`
  } catch {
    return null
  }
}

function mapOf(file) {
  const { SourceMap } = require('node:module')
  const map = maps.get(file)?.deref() ?? new SourceMap(JSON.parse(gunzipSync(readFileSync(`${file}.map.gz`))))
  maps.set(file, new WeakRef(map))
  return map
}
