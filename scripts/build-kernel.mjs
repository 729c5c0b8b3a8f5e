// Compiles src/engine/parquet/kernel/assembly to WebAssembly, and writes it into compiled.ts. Run it after a change there; a test
// notices when the two don't fit. The compiler is fetched when needed: it is ten times as large as the other tools, and rarely used.
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath } from 'node:url'

const COMPILER = 'assemblyscript@0.28.20'
const sources = fileURLToPath(new URL('../src/engine/parquet/kernel/assembly', import.meta.url))
const target = new URL('../src/engine/parquet/kernel/compiled.ts', import.meta.url)

const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-kernel-'))
try {
  const binary = path.join(folder, 'kernel.wasm')
  // 8 MiB, of which the system provides only what is used. When the memory grows, V8 throws away all code that uses typed arrays.
  const flags = ['-O3', '--noAssert', '--runtime', 'stub', '--initialMemory', '128', '--outFile', binary]
  const command = ['exec', '--yes', `--package=${COMPILER}`, '--', 'asc', 'index.ts', ...flags]
  execFileSync('npm', command, { cwd: sources, stdio: 'inherit' })
  const bytes = readFileSync(binary)
    .toString('base64')
    .match(/.{1,116}/g)
  const digest = createHash('sha256')
  for (const file of readdirSync(sources).sort()) digest.update(readFileSync(path.join(sources, file)))
  writeFileSync(
    target,
    `// Written by \`node scripts/build-kernel.mjs\`.
export const SOURCE_SHA256 = '${digest.digest('hex')}'
export const KERNEL = [
${bytes.map((line) => `  '${line}',`).join('\n')}
].join('')
`,
  )
} finally {
  rmSync(folder, { recursive: true })
}
