// Imports go one way: commands → cli → daemon | tui | operations | operator → config | cluster → client → engine. Inside the engine, files on
// the floor and rooms (folders that conduct) may import everything; a stage imports `domain` and the stages listed here.
// A permission that nobody uses is an error as well. Other code reaches the engine only through its two entries.
// Circles of imports stay small, also those of types, and few files get the engine's whole state.
import { readdirSync, readFileSync } from 'node:fs'
import path from 'node:path'

const RANK = {
  commands: 0,
  cli: 1,
  daemon: 2,
  tui: 2,
  operations: 2,
  operator: 2,
  config: 3,
  cluster: 3,
  client: 4,
  engine: 5,
}

const ENGINE_ENTRIES = ['index.js', 'client.js']

const CIRCLE_FILES_MAX = 6
const STATE_IMPORTERS_MAX = 15

const ENGINE_ROOMS = [
  'write',
  'upkeep',
  'observe',
  'backup',
  'recovery',
  'damage',
  'replica',
  'sql-query',
  'clickhouse',
  'views',
  'repairs',
  'changes',
]

/** Which stages a stage may import, besides itself and `domain`. */
const ENGINE_EDGES = {
  domain: [],
  'line-protocol': ['kernel', 'metadata'],
  'msgpack-ingest': ['metadata'],
  influxql: [],
  metadata: ['influxql'],
  leveldb: [],
  wal: ['kernel', 'leveldb'],
  memtable: [],
  duckdb: [],
  kernel: [],
  parquet: ['duckdb', 'kernel', 'metadata', 'registry'],
  registry: ['leveldb'],
  compaction: ['registry'],
  tier: ['registry'],
  storage: [
    'tier',
    'memtable',
    'duckdb',
    'kernel',
    'parquet',
    'registry',
    'compaction',
    'metadata',
    'query',
    'influxql',
  ],
  query: ['influxql', 'metadata'],
}

const failures = []
const usedEdges = new Set()
/** The files that each file imports, all without their extensions. */
const imports = new Map()
for (const file of readdirSync('src', { recursive: true }).map(String)) {
  if (!/\.tsx?$/.test(file)) continue
  const text = readFileSync(path.join('src', file), 'utf8')
  const targets = imports.set(withoutExtension(file), []).get(withoutExtension(file))
  for (const [, target] of text.matchAll(/(?:from|import\()\s*'(\.[^']*)'/g)) {
    const resolved = path.join(path.dirname(file), target)
    check(file.split(path.sep), resolved.split(path.sep), file, resolved)
    targets.push(withoutExtension(resolved))
  }
  if (file.startsWith('client') && /(import|export) \{[^}]*\} from '[./]*engine\/index\.js'/.test(text)) {
    failures.push(`${file}: client code takes only types from engine/index.ts, and values from engine/client.ts`)
  }
  const decides = ['raft', 'node'].some((folder) => file.startsWith(path.join('cluster', folder) + path.sep))
  if (decides && /from '(node:|undici)|Date\.now\(|Math\.random\(/.test(text)) {
    failures.push(`${file}: the cluster's decisions are made without clock, disk and network`)
  }
  if (file.startsWith('engine') && /process\.env|Date\.now\(|Math\.random\(|from 'node:http'/.test(text)) {
    failures.push(`${file}: the engine takes clock, randomness and settings as arguments`)
  }
}
for (const [from, targets] of Object.entries(ENGINE_EDGES)) {
  for (const to of targets)
    if (!usedEdges.has(`${from} ${to}`)) failures.push(`${from}/ may import ${to}/, and does not`)
}

const stateImporters = [...imports.values()].filter((targets) => targets.includes(path.join('engine', 'engine-state')))
if (stateImporters.length > STATE_IMPORTERS_MAX) {
  failures.push(
    `${stateImporters.length} files import engine-state.ts: take Metadata or FileState, or declare what you need`,
  )
}
for (const circle of findCircles().filter(({ length }) => length > CIRCLE_FILES_MAX)) {
  failures.push(`${circle.length} files import each other; move the type that closes the circle: ${circle.join(', ')}`)
}

function withoutExtension(file) {
  return file.replace(/\.[jt]sx?$/, '')
}

/** The strongly connected components, by Tarjan's algorithm. */
function findCircles() {
  const circles = []
  const stack = []
  const lowest = new Map()
  const visit = (file) => {
    if (lowest.has(file)) return lowest.get(file)
    const depth = stack.push(file) - 1
    lowest.set(file, depth)
    lowest.set(file, Math.min(depth, ...(imports.get(file) ?? []).map(visit)))
    if (lowest.get(file) === depth) {
      circles.push(stack.splice(depth))
      for (const member of circles.at(-1)) lowest.set(member, Infinity)
    }
    return lowest.get(file)
  }
  for (const file of imports.keys()) visit(file)
  return circles
}

function check([fromTop, fromStage, ...fromRest], [toTop, toStage, ...toRest], from, to) {
  if (fromTop !== toTop) {
    if (RANK[toTop] === undefined || RANK[fromTop] === undefined) return
    if (RANK[toTop] <= RANK[fromTop]) failures.push(`${from}: imports go right, not to ${to}`)
    else if (toTop === 'engine' && !ENGINE_ENTRIES.includes(toStage)) {
      failures.push(`${from}: import from engine/index.ts or engine/client.ts, not from ${to}`)
    }
    return
  }
  const isConductor = fromRest.length === 0 || ENGINE_ROOMS.includes(fromStage)
  if (fromTop !== 'engine' || isConductor || fromStage === toStage || toStage === 'domain') return
  if (toRest.length === 0 || ENGINE_ROOMS.includes(toStage)) {
    failures.push(`${from}: a stage does not import a conductor (${to})`)
  } else if (ENGINE_EDGES[fromStage]?.includes(toStage)) usedEdges.add(`${fromStage} ${toStage}`)
  else failures.push(`${from}: ${fromStage}/ may not import ${toStage}/`)
}

if (failures.length > 0) {
  console.error(failures.join('\n'))
  process.exit(1)
}
