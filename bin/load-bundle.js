// Loads the files of bundle/, with the compiled code that the build has put beside them. Node's own cache is written at run time.
// Only the build writes a cache, so a user who can change one can change the program as well.
//
// A cache is | crc32 u32 | V8's data |. The checksum covers the build of Node, the source and the data, because V8 checks
// little more than their lengths. A cache that is missing or does not match is ignored.
const { readFileSync, writeFileSync } = require('node:fs')
const path = require('node:path')
const { Script } = require('node:vm')
const { crc32 } = require('node:zlib')
const { nameSourcesInTraces } = require('./name-sources.js')

const BUNDLE = path.join(__dirname, '..', 'bundle')
const NODE_BUILD = JSON.stringify([process.platform, process.arch, process.versions])
const CHECKSUM_BYTES = 4

/** Returns a function like `require`, for names that are relative to the bundle. */
exports.loadBundle = () => {
  nameSourcesInTraces()
  const modules = new Map()
  const requireIn = (base) => {
    const load = (name) => {
      const file = name.startsWith('.') ? path.join(base, name) : name
      if (!file.startsWith(BUNDLE + path.sep) || !file.endsWith('.js')) return require(file)
      return (modules.get(file) ?? run(file)).exports
    }
    return Object.assign(load, { resolve: require.resolve })
  }
  const run = (file) => {
    const source = readFileSync(file)
    const body = compile(file, source, readCache(cacheOf(file), source)).runInThisContext()
    const module = { exports: {}, filename: file }
    modules.set(file, module)
    try {
      body.call(module.exports, module.exports, requireIn(path.dirname(file)), module, file, path.dirname(file))
    } catch (error) {
      modules.delete(file)
      throw error
    }
    return module
  }
  return requireIn(BUNDLE)
}

/** For the build. */
exports.writeCache = (file) => {
  const { setFlagsFromString } = require('node:v8')
  const source = readFileSync(file)
  // V8 would compile a function only at its first call. It accepts a cache only under the flags that it was written with.
  setFlagsFromString('--no-lazy')
  const script = compile(file, source)
  setFlagsFromString('--lazy')
  const data = script.createCachedData()
  const checksum = Buffer.alloc(CHECKSUM_BYTES)
  checksum.writeUInt32LE(checksumOf(source, data))
  writeFileSync(cacheOf(file), Buffer.concat([checksum, data]))
}

function cacheOf(file) {
  return `${file}.cache`
}

function compile(file, source, cachedData) {
  // A cache keeps the name of its file, and the package is built in another place than it runs.
  const filename = path.relative(path.dirname(BUNDLE), file)
  const text = `(function (exports, require, module, __filename, __dirname) {\n${source}\n})`
  return new Script(text, { filename, lineOffset: -1, cachedData })
}

function readCache(cache, source) {
  try {
    const bytes = readFileSync(cache)
    const data = bytes.subarray(CHECKSUM_BYTES)
    return bytes.readUInt32LE() === checksumOf(source, data) ? data : undefined
  } catch {
    return undefined
  }
}

function checksumOf(source, data) {
  return crc32(data, crc32(source, crc32(NODE_BUILD)))
}
