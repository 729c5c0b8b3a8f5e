// Compiles src/engine/kernel/assembly to build/kernel.wasm, unless that file is current. `npm run build` and the tests run this.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const SOURCES = path.join(ROOT, 'src/engine/kernel/assembly')
const KERNEL = path.join(ROOT, 'build/kernel.wasm')
export const STAMP = `${KERNEL}.sha256`
// 8 MiB, of which the system provides only what is used. When the memory grows, V8 throws away all code that uses typed arrays.
// Under `ulimit -v`, V8 reserves the maximum for each instance. With the default of 4 GiB, too little is left for its heap.
const FLAGS = [
  '-O3',
  '--noAssert',
  '--enable',
  'simd',
  '--runtime',
  'stub',
  '--initialMemory',
  '128',
  '--maximumMemory',
  '32768',
]

if (process.argv[1] === fileURLToPath(import.meta.url)) await buildKernel()

/** Also a global setup of vitest. */
export default async function buildKernel() {
  const digest = digestOfInputs()
  if (existsSync(KERNEL) && existsSync(STAMP) && readFileSync(STAMP, 'utf8') === digest) return
  const { main } = await import('assemblyscript/asc')
  // Several test runners may compile at once.
  const draft = `${KERNEL}.${process.pid}.wasm`
  mkdirSync(path.dirname(KERNEL), { recursive: true })
  const { error, stderr } = await main(['index.ts', '--baseDir', SOURCES, '--outFile', draft, ...FLAGS])
  if (error) throw new Error(`the kernel does not compile: ${error.message}\n${stderr}`)
  renameSync(draft, KERNEL)
  writeFileSync(STAMP, digest)
}

export function digestOfInputs() {
  const { devDependencies } = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'))
  const digest = createHash('sha256').update([devDependencies.assemblyscript, ...FLAGS].join(' '))
  for (const name of readdirSync(SOURCES).sort()) digest.update(name).update(readFileSync(path.join(SOURCES, name)))
  return digest.digest('hex')
}
