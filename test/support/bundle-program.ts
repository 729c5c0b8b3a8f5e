/**
 * Bundles `dist` and its libraries for the tests that start the program hundreds of times. Three quarters of a start go into
 * loading a thousand modules, and Node 20 has no compile cache. The bundle is the same code in a few CommonJS files, which
 * `code-cache.cjs` keeps compiled. It has the layout of the package, and lives as long as one test run.
 */

import { copyFileSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build, type Plugin } from 'rolldown'
import { isLong } from '../faults/harness/counts.js'
import { requireBuild } from './built-bin.js'
import { isLongTest } from './repetitions.js'

const ROOT = fileURLToPath(new URL('../..', import.meta.url))
/** Native libraries, and large ones that few commands load. Ink cannot be CommonJS, so the dashboard needs `BIN` on a terminal. */
const EXTERNAL =
  /^(@duckdb\/node-bindings|@aws-sdk\/|@smithy\/|@kubernetes\/|classic-level$|ink$|react($|\/)|typescript$)/
/** oclif finds these by the names in package.json. */
const NAMED = ['dist/cli/help/program-help.js', 'dist/cli/failure/command-not-found.js']
const STARTS = ['bin/run.js', 'test/faults/harness/serve.mjs']

/** A global setup of vitest. The long forms of the tests run the program as it is built. */
export default async function setup(): Promise<void> {
  requireBuild()
  if (isLong || isLongTest) return
  const folder = path.join(tmpdir(), 'program')
  await bundleProgram(folder)
  process.env['TEST_BUNDLE'] = folder
}

async function bundleProgram(folder: string): Promise<void> {
  const commands = readdirSync(path.join(ROOT, 'dist/commands'), { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.js'))
    .map((name) => `dist/commands/${name}`)
  const entries = [...STARTS, ...NAMED, ...commands]
  const cache = path.join(folder, 'code-cache.cjs')
  await build({
    cwd: ROOT,
    input: Object.fromEntries(entries.map((name) => [name.replace(/\.m?js$/, ''), name])),
    platform: 'node',
    external: EXTERNAL,
    plugins: [keepModuleUrls],
    logLevel: 'silent',
    output: {
      dir: folder,
      format: 'cjs',
      chunkFileNames: 'chunks/[name]-[hash].js',
      dynamicImportInCjs: false,
      keepNames: true,
      comments: false,
      intro: ({ name }) =>
        STARTS.some((start) => start.startsWith(`${name}.`)) ? `require(${JSON.stringify(cache)});` : '',
    },
  })
  copyFileSync(new URL('code-cache.cjs', import.meta.url), cache)
  mkdirSync(path.join(folder, 'compiled'))
  const pack = JSON.parse(readFileSync(path.join(ROOT, 'package.json'), 'utf8'))
  writeFileSync(path.join(folder, 'package.json'), JSON.stringify({ ...pack, type: 'commonjs' }))
  const manifest = readFileSync(path.join(ROOT, 'oclif.manifest.json'), 'utf8')
  writeFileSync(path.join(folder, 'oclif.manifest.json'), manifest.replaceAll('"isESM":true', '"isESM":false'))
  symlinkSync(path.join(ROOT, 'node_modules'), path.join(folder, 'node_modules'))
}

/** A module finds other files from its place in the package. Libraries that it loads with `require` are bundled too. */
const keepModuleUrls: Plugin = {
  name: 'keep-module-urls',
  transform: {
    filter: { code: 'import.meta.url' },
    handler: (code, id) =>
      code
        .replace('const require = createRequire(import.meta.url)', '')
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(id).href)),
  },
}
