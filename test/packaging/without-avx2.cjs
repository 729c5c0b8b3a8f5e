// With `node --require`, the program sees a processor without AVX2. Loading DuckDB kills it, as on a real one.
const fs = require('node:fs')

const { readFileSync } = fs
fs.readFileSync = (file, ...rest) =>
  file === '/proc/cpuinfo' ? 'flags\t\t: fpu sse4_1 sse4_2 popcnt\n' : readFileSync(file, ...rest)
require('node:module').syncBuiltinESMExports()

const dlopen = process.dlopen
process.dlopen = (module, file, ...rest) =>
  file.includes('duckdb') ? process.kill(process.pid, 'SIGILL') : dlopen(module, file, ...rest)
