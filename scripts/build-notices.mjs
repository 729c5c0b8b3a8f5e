// Lists the code of other authors that the packages ship, as licence notices and as a CycloneDX SBOM.
// A licence outside the allow list, or one without a text, fails the build. See docs/internals/releasing.md.
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

const ALLOWED = ['0BSD', 'Apache-2.0', 'BlueOak-1.0.0', 'BSD-2-Clause', 'BSD-3-Clause', 'ISC', 'MIT']

/** The texts for packages that have none, by the start of their names. */
const MISSING_TEXTS = [
  ['@aws-sdk/', 'node_modules/@aws-sdk/client-s3/LICENSE'],
  // Only the binary of this platform is installed.
  ['@duckdb/node-bindings-', 'node_modules/@duckdb/node-bindings/LICENSE'],
  ['tr46', 'scripts/notices/tr46.txt'],
  ['yoga-layout', 'scripts/notices/yoga.txt'],
]

const EMSCRIPTEN = [
  ['Emscripten', 'MIT', 'scripts/notices/emscripten.txt'],
  ['musl', 'MIT', 'scripts/notices/musl.txt'],
]
const SNAPPY = ['Snappy', 'BSD-3-Clause', 'node_modules/classic-level/deps/snappy/snappy/COPYING']
const ZSTANDARD = ['Zstandard', 'BSD-3-Clause', 'scripts/notices/zstandard.txt']
/** The libraries in DuckDB's source tree whose notices share one file, by their main licence. */
const DUCKDB_VENDORED = {
  'Apache-2.0': ['ADBC', 'FastPFor', 'Mbed TLS', 'nanoarrow', 'parquet-format', 'PCG', 't-digest', 'Thrift'],
  'BSD-2-Clause': ['concurrentqueue', 'jemalloc'],
  'BSD-3-Clause': ['HyperLogLog', 'RE2'],
  'BSL-1.0': ['ska_sort'],
  MIT: ['cpp-httplib', 'fast_float', 'fmt', 'FSST', 'jaro_winkler', 'miniz', 'skiplist', 'utf8proc', 'vergesort'],
  Zlib: ['pdqsort'],
}
/** The projects that are compiled into a package's WebAssembly or native code: name, licence and text. */
const EMBEDDED = {
  '@duckdb/node-bindings': [
    ...Object.entries(DUCKDB_VENDORED).flatMap(([license, names]) =>
      names.map((name) => [name, license, 'scripts/notices/duckdb.txt']),
    ),
    ['Brotli', 'MIT', 'scripts/notices/brotli.txt'],
    ['ICU', 'ICU', 'scripts/notices/icu.txt'],
    ['LZ4', 'BSD-2-Clause', 'scripts/notices/lz4.txt'],
    ['PostgreSQL parser', 'PostgreSQL', 'scripts/notices/postgresql.txt'],
    ['yyjson', 'MIT', 'scripts/notices/yyjson.txt'],
    SNAPPY,
    ZSTANDARD,
  ],
  '@foxglove/wasm-zstd': [ZSTANDARD, ...EMSCRIPTEN],
  'classic-level': [
    ['LevelDB', 'BSD-3-Clause', 'node_modules/classic-level/deps/leveldb/leveldb-1.20/LICENSE'],
    SNAPPY,
  ],
  hysnappy: [SNAPPY],
  undici: [['llhttp', 'MIT', 'scripts/notices/llhttp.txt']],
  'yoga-layout': EMSCRIPTEN,
}

/** `bundled` has the folders of the bundled libraries, as keys of package-lock.json. The production dependencies are added. */
export function listLibraries(root, bundled) {
  const { packages } = JSON.parse(readFileSync(path.join(root, 'package-lock.json'), 'utf8'))
  const installed = Object.keys(packages).filter((folder) => folder !== '' && !packages[folder].dev)
  const libraries = [...bundled, ...installed].sort().map((folder) => describeLibrary(root, folder, packages[folder]))
  return [...new Map(libraries.map((library) => [purlOf(library), library])).values()]
}

function describeLibrary(root, folder, locked) {
  if (locked === undefined) throw new Error(`${folder} is not in package-lock.json; run "npm ci"`)
  const { name = folder.split('node_modules/').at(-1), version, license, integrity, optional } = locked
  if (!ALLOWED.includes(license)) {
    throw new Error(`${name} has the licence ${license}; replace it, or extend ALLOWED in scripts/build-notices.mjs`)
  }
  const read = (file) => readFileSync(path.join(root, file), 'utf8').trim()
  const names = existsSync(path.join(root, folder)) ? readdirSync(path.join(root, folder)) : []
  const own = names.filter((file) => /^(licen[cs]e|copying|notice)/i.test(file)).map((file) => `${folder}/${file}`)
  const files = own.length > 0 ? own : MISSING_TEXTS.filter(([start]) => name.startsWith(start)).map(([, file]) => file)
  if (files.length === 0)
    throw new Error(`${name} has no licence text; add it to MISSING_TEXTS in scripts/build-notices.mjs`)
  const parts = (EMBEDDED[name] ?? []).map(([name, license, file]) => ({ name, license, text: read(file) }))
  return { name, version, license, integrity, optional, parts, text: files.map(read).join('\n\n') }
}

export function printNotices(libraries) {
  const notice = (titles, text) => `${'='.repeat(80)}\n${titles.join('\n')}\n\n${text}\n`
  return libraries
    .flatMap(({ name, version, license, text, parts }) => [
      notice([`${name} ${version}, ${license}`], text),
      ...Array.from(new Set(parts.map((part) => part.text)), (shared) => {
        const titles = parts
          .filter((part) => part.text === shared)
          .map((part) => `${part.name} in ${name}, ${part.license}`)
        return notice(titles, shared)
      }),
    ])
    .join('\n')
}

/** `program` is the content of package.json. The SBOM has no time or serial number, so a commit always gives the same file. */
export function printSbom(program, libraries) {
  const components = libraries.map((library) => ({
    ...componentOf('library', library),
    scope: library.optional ? 'optional' : 'required',
    hashes: hashesOf(library),
    components: library.parts.map((part) => componentOf('library', part)),
  }))
  const metadata = { component: componentOf('application', program) }
  return `${JSON.stringify({ bomFormat: 'CycloneDX', specVersion: '1.5', version: 1, metadata, components }, null, 2)}\n`
}

/** An embedded project is no package of npm, and has no version here. */
function componentOf(type, { name, version, license }) {
  const purl = version && purlOf({ name, version })
  return { type, 'bom-ref': purl, name, version, purl, licenses: [{ license: { id: license } }] }
}

function purlOf({ name, version }) {
  return `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`
}

function hashesOf({ integrity = '' }) {
  const [, digest] = /sha512-(\S+)/.exec(integrity) ?? []
  return digest === undefined ? [] : [{ alg: 'SHA-512', content: Buffer.from(digest, 'base64').toString('hex') }]
}
