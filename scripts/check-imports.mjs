// Imports go one way: commands → cli → daemon | tui | operations | operator → config | cluster → client → engine. Inside the engine, files on
// the floor and rooms (folders that conduct) may import everything; a stage imports `domain` and the stages listed here.
// A permission that nobody uses is an error as well. Other code reaches the engine only through its two entries.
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
  'changes',
]

/** Which stages a stage may import, besides itself and `domain`. */
const ENGINE_EDGES = {
  domain: [],
  'line-protocol': ['metadata'],
  'msgpack-ingest': ['metadata'],
  influxql: [],
  metadata: ['influxql'],
  leveldb: [],
  wal: ['leveldb'],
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
for (const file of readdirSync('src', { recursive: true }).map(String)) {
  if (!/\.tsx?$/.test(file)) continue
  const text = readFileSync(path.join('src', file), 'utf8')
  for (const [, target] of text.matchAll(/(?:from|import\()\s*'(\.[^']*)'/g)) {
    const resolved = path.join(path.dirname(file), target)
    check(file.split(path.sep), resolved.split(path.sep), file, resolved)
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
