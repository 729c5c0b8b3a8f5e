// The bundled program loads this file first. It keeps V8's compiled code of each CommonJS file in the folder `compiled` beside this file.
// The first process that loads a file and exits writes the entry. The folder lives as long as one test run.
const { readFileSync, renameSync, writeFileSync } = require('node:fs')
const Module = require('node:module')
const path = require('node:path')
const v8 = require('node:v8')
const { Script } = require('node:vm')

// Optimizing the HTTP parser of undici would take 0.2 s in each command. WebAssembly that runs for long is still optimized.
const { setFlagsFromString } = v8
setFlagsFromString('--wasm-tiering-budget=200000000')
// Most processes end before optimized code pays for its compilation. Other versions of V8 have other flags.
if (process.versions.v8.startsWith('11.3.')) setFlagsFromString('--interrupt-budget=500000')
// A server tunes V8 for a long life, which costs a short one much CPU time. V8 also refuses code that was cached with other flags.
v8.setFlagsFromString = (flag) => (flag === '--expose-gc' ? setFlagsFromString(flag) : undefined)
const tag = v8.cachedDataVersionTag()

const compile = Module.prototype._compile
const uncached = new Map()

Module.prototype._compile = function (source, filename, ...rest) {
  // Cached code cannot use `import()`.
  if (/\bimport\([^)]/.test(source)) return compile.call(this, source, filename, ...rest)
  const entry = path.join(__dirname, 'compiled', `${tag}${filename.replaceAll(path.sep, '_').slice(-200)}`)
  const cachedData = readEntry(entry)
  const script = new Script(Module.wrap(source), { filename, cachedData })
  if (cachedData === undefined) uncached.set(entry, script)
  const ownRequire = Object.assign((id) => this.require(id), Module.createRequire(filename))
  return script.runInThisContext().call(this.exports, this.exports, ownRequire, this, filename, path.dirname(filename))
}

function readEntry(entry) {
  try {
    return readFileSync(entry)
  } catch {
    return undefined
  }
}

/** A script that has run also has the functions that V8 compiles at their first call. */
function writeEntries() {
  try {
    for (const [entry, script] of v8.cachedDataVersionTag() === tag ? uncached : []) {
      writeFileSync(`${entry}.${process.pid}`, script.createCachedData())
      renameSync(`${entry}.${process.pid}`, entry)
    }
  } catch {
    // A process with a full disk or of another user leaves it to the next one.
  }
}

process.on('exit', writeEntries)
