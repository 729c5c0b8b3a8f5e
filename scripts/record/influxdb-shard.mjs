// Records test/fixtures/influxdb-shard: one shard that a real influxd wrote, and its responses. The shard has three overlapping
// TSM files, tombstones, and a WAL with deletes. Usage: node scripts/record/influxdb-shard.mjs
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { gzipSync } from 'node:zlib'

const TARGET = 'test/fixtures/influxdb-shard'
const folder = mkdtempSync(path.join(tmpdir(), 'influxd-'))
const [data, wal] = ['data', 'wal'].map((part) => path.join(folder, part, 'db/autogen/1'))
writeFileSync(
  path.join(folder, 'influxdb.conf'),
  `bind-address = "127.0.0.1:0"
[meta]
dir = "${folder}/meta"
[data]
dir = "${folder}/data"
wal-dir = "${folder}/wal"
cache-snapshot-write-cold-duration = "2s"
[http]
bind-address = "127.0.0.1:0"
[monitor]
store-enabled = false
`,
)
const influxd = spawn('influxd', ['-config', path.join(folder, 'influxdb.conf')], {
  stdio: ['ignore', 'ignore', 'pipe'],
})
let log = ''
influxd.stderr.on('data', (chunk) => (log += chunk))
const address = () => /Listening on HTTP.*addr=(\S+)/.exec(log)?.[1]

async function until(isDone) {
  for (let waitedMs = 0; !isDone(); waitedMs += 20) {
    if (waitedMs > 30_000) throw new Error(`influxd makes no progress:\n${log}`)
    await sleep(20)
  }
}

async function post(route, search, body) {
  const response = await fetch(`http://${address()}/${route}?${new URLSearchParams(search)}`, { method: 'POST', body })
  const text = await response.text()
  if (!response.ok || text.includes('"error"')) throw new Error(text)
  return text
}

const query = (q) => post('query', { db: 'db', epoch: 'ns', q })
const write = (lines) => post('write', { db: 'db' }, lines.join('\n'))
const snapshot = () => until(() => readdirSync(wal).every((name) => statSync(path.join(wal, name)).size === 0))
const times = (count, line) => Array.from({ length: count }, (_, i) => line(i))
const noise = (i) => BigInt.asIntN(64, BigInt(i + 1) ** 5n * 0x9e3779b97f4a7c15n)

try {
  await until(address)
  await query('CREATE DATABASE db WITH SHARD DURATION 15000w')
  await write([
    ...times(1500, (i) => `long,host=a f=${(i % 17) / 4},up=${3 * i}i,b=${i % 3 === 0} ${i}000000000`),
    ...times(700, (i) => `long,host=b ones=${-i - (i > 600 ? 5 : 0)}i ${i + (i > 650 ? 7 : 0)}`),
    ...times(61, (bits) => times(9, (i) => `widths,bits=${bits} i=${noise(i) >> BigInt(63 - bits)}i ${i * i}`)).flat(),
    ...times(40, (i) => `wild i=${noise(i)}i,f=${Number(noise(i)) * 10 ** (7 * i - 160)},s="ä${i}" ${i * i * i}000`),
    'ends i=9223372036854775807i,f=-0,s="" 1',
    'ends i=-9223372036854775808i,f=5e-324,s="say \\"hi\\" \\\\" 1300000000000000001',
    ...['1000', '100000000000000000', '300000000000001000'].map((time) => `scaled v=1 ${time}`),
    String.raw`m\ a\,b\=c\"d\\e\f,k\ a\,b\=c\"d\\e\f=v\ a\,b\=c\"d\\e\f f\ a\,b\=c\"d\\e\f=1 1`,
    String.raw`größe="中",k="v",t=a\\\,b f"x=1 1`,
    'odd,t=a a=1,z=2,b#!~#c=3 1',
    'odd,t=a#!~#m v=4 1',
    'odd,t=a#!~ v=5 1',
    'gone,host=a v=1 1',
    'retyped r=1 1',
    ...times(4, (i) => `halves v=${i} ${10 * i}`),
  ])
  await snapshot()
  await write(times(300, (i) => `long,host=a f=${-i},late="${i % 5}" ${5 * i}${i % 2}00000000`))
  await snapshot()
  await write(times(100, (i) => `long,host=a f=${i}.125 ${10 * i}000000000`))
  await snapshot()
  await write([...times(20, (i) => `fresh,n=${i % 2} f=${i},i=${i}i,b=true,s="${i}" ${20 - i}`), 'long,host=a f=7 0'])
  await query(`DELETE FROM long WHERE time >= 990s AND time < 1010s; DELETE FROM fresh WHERE time > 5 AND time < 12;
    DROP MEASUREMENT gone; DROP MEASUREMENT retyped; DELETE FROM halves WHERE time <= 10; DELETE FROM halves WHERE time >= 20`)
  await write(['long,host=a f=8 1000000000000', 'fresh,n=0 f=9 8', 'fresh,n=0 f=10 2', 'retyped r="now a string" 2'])
  // A compaction will remove the tombstones within seconds.
  rmSync(TARGET, { recursive: true, force: true })
  mkdirSync(TARGET)
  for (const part of [data, wal]) cpSync(part, TARGET, { recursive: true })
  const responses = await query('SHOW FIELD KEYS; SELECT * FROM /./ GROUP BY *')
  writeFileSync(path.join(TARGET, 'responses.json.gz'), gzipSync(responses))
} finally {
  if (influxd.kill('SIGKILL')) await once(influxd, 'exit')
  rmSync(folder, { recursive: true })
}
