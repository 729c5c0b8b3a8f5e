// Bundles the console for browsers. Each file is stored with gzip, and each name but that of the page has a hash of the content.

import { createHash } from 'node:crypto'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { fileURLToPath } from 'node:url'
import { gzipSync } from 'node:zlib'
import { build } from 'rolldown'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const read = (file) => readFileSync(path.join(ROOT, file), 'utf8')

/**
 * The console parses a query only after the server has run it, to explain an empty answer. So its regular expressions need no check,
 * and the library for that would be a sixth of the download.
 */
const WITHOUT_RE2 = {
  name: 'without-re2',
  resolveId: { filter: { id: /^re2js$/ }, handler: () => '\0re2js' },
  load: { filter: { id: /^\0re2js$/ }, handler: () => 'export const RE2JS = { compile: () => ({}) }' },
}

/** uPlot passes the browser's language to `Intl` while it loads, and fails for one such as `C`. The console prints its own labels. */
const WITHOUT_LANGUAGE = {
  name: 'without-language',
  transform: { filter: { id: /uPlot\.esm\.js$/ }, handler: (code) => code.replace('nav.language', "'en'") },
}

/** Returns the chunks of JavaScript. */
export async function buildConsole(folder) {
  const { output } = await build({
    cwd: ROOT,
    input: { main: 'src/console/page/main.tsx' },
    platform: 'browser',
    write: false,
    // Libraries mark their modules with "use client" for React's server components, which the console lacks.
    onLog: (level, log, print) => log.code === 'MODULE_LEVEL_DIRECTIVE' || print(level, log),
    plugins: [WITHOUT_RE2, WITHOUT_LANGUAGE],
    // The entry of the engine for clients also exports functions for disks. The console calls none, so they are dropped.
    external: /^node:/,
    treeshake: { moduleSideEffects: (id) => id.includes('node_modules') || id.endsWith('main.tsx') },
    transform: { define: { 'process.env.NODE_ENV': '"production"' } },
    output: { format: 'esm', minify: true, comments: false, entryFileNames: '[name]-[hash].js' },
  })
  const chunks = output.filter(({ type }) => type === 'chunk')
  const native = chunks.flatMap(({ imports }) => imports).find((name) => name.startsWith('node:'))
  if (native) throw new Error(`the console imports ${native}, which a browser lacks`)

  mkdirSync(folder, { recursive: true })
  const write = (name, text) => writeFileSync(path.join(folder, `${name}.gz`), gzipSync(text, { level: 9 }))
  for (const { fileName, code } of chunks) write(fileName, code)
  const assets = {
    'styles.css': read('node_modules/uplot/dist/uPlot.min.css') + read('src/console/page/styles.css'),
    'icon.svg': read('src/console/page/icon.svg'),
  }
  let page = read('src/console/page/index.html').replace('main.js', chunks.find(({ isEntry }) => isEntry).fileName)
  for (const [name, text] of Object.entries(assets)) {
    const hashed = name.replace('.', `-${createHash('sha256').update(text).digest('hex').slice(0, 8)}.`)
    write(hashed, text)
    page = page.replace(name, hashed)
  }
  write('index.html', page)
  return chunks
}
