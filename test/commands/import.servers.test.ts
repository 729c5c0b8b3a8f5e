/** Files in and out of a server as a user types it, with what goes wrong. */

import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { DuckDBInstance } from '@duckdb/node-api'
import { afterAll, beforeAll, expect, test } from 'vitest'
import type { ServerProcess } from '../conformance/harness/server-process.ts'
import { startHyperbyte } from '../conformance/hyperbyte.ts'
import { BIN, requireBuild, runBin } from '../support/built-bin.ts'
import { runHere } from '../support/run-here.ts'
import { splitShellWords } from '../support/split-shell-words.ts'

let server: ServerProcess
let folder: string

beforeAll(async () => {
  requireBuild()
  server = await startHyperbyte()
  folder = mkdtempSync(join(tmpdir(), 'hyperbyte-import-command-'))
  await runHere(['db', 'create', 'iot', '-H', server.url])
})

afterAll(async () => {
  await server.stop()
  rmSync(folder, { recursive: true, force: true })
})

const run = (args: readonly string[], stdin = '') =>
  runHere([...args, '-H', server.url, '-d', 'iot'], { cwd: folder, stdin })

const ask = async (statement: string) =>
  (await run(['query', '-e', statement, '--format', 'csv', '--epoch', 'ns'])).stdout

const put = (name: string, text: string) => writeFileSync(join(folder, name), text)

test('a database that is not there is told, and made when that is asked for', async () => {
  put('first.csv', 'time,v\n2026-01-01T00:00:00Z,1\n')
  const args = ['import', 'first.csv', '-H', server.url, '-d', 'made']
  const refused = await runHere(args, { cwd: folder })
  expect(refused).toMatchObject({ exit: 6, stderr: expect.stringContaining('hyperbyte db create') })
  const { exit, stderr } = await runHere([...args, '--create-database'], { cwd: folder })
  expect(exit, stderr).toBe(0)
  expect(stderr).toContain('imported 1 row of 1 file')
})

test('a data directory is made with its first database, and filled', async () => {
  put('first.csv', 'time,v\n2026-01-01T00:00:00Z,1\n')
  const place = ['--data-dir', 'new', '-d', 'made']
  const { exit, stderr } = await runHere(['db', 'create', 'made', '--data-dir', 'new'], { cwd: folder })
  expect(exit, stderr).toBe(0)
  expect(await runHere(['import', 'first.csv', ...place], { cwd: folder })).toMatchObject({ exit: 0 })
  const query = ['query', '-e', 'SELECT * FROM first', '--format', 'csv', '--epoch', 's', ...place]
  expect((await runHere(query, { cwd: folder })).stdout).toContain('first,,1767225600,1')
})

test('rows without a time are counted, kept with their reason, and the rest is stored', async () => {
  put('times.csv', 'ts,host,v\n2026-01-01T00:00:00Z,a,1\nnever,b,2\n9999-12-31T00:00:00Z,c,3\n')
  const { exit, stderr } = await run(['import', 'times.csv', '--tags', 'host', '--errors-file', 'times.errors'])
  expect(stderr).toContain('imported 1 row of 1 file')
  expect(stderr).toContain('rejected 2: no time, or none that can be read')
  expect(exit).toBe(3)
  const kept = readFileSync(join(folder, 'times.errors'), 'utf8')
  expect(kept).toContain('# line 3: {"ts":"never","host":"b","v":2}')
  // As a whole it is line protocol that writes nothing.
  expect(kept.split('\n').every((line) => line === '' || line.startsWith('#'))).toBe(true)
  expect(await ask('SELECT * FROM times')).toContain('times,,1767225600000000000,a,1')
})

test('times are those of the file, in whatever zone the machine is', async () => {
  put('zones.csv', 'time,v\n2026-01-01T00:00:00Z,1\n2026-01-01T01:00:00+01:00,2\n2026-01-01T00:00:01Z,3\n')
  put('naive.csv', 'time,v\n2026-01-01T00:00:00,1\n')
  for (const name of ['zones.csv', 'naive.csv']) {
    const args = ['import', name, '-H', server.url, '-d', 'iot', '--duplicates', 'last', '--timezone', 'UTC']
    const { exit, stderr } = await runBin(args, { cwd: folder, environment: { TZ: 'Asia/Kathmandu' } })
    expect(exit, stderr).toBe(0)
  }
  expect(await ask('SELECT v FROM zones')).toBe(
    'name,tags,time,v\nzones,,1767225600000000000,2\nzones,,1767225601000000000,3\n',
  )
  expect(await ask('SELECT v FROM naive')).toBe('name,tags,time,v\nnaive,,1767225600000000000,1\n')
})

test.each(['--schema-only', '--tags=host', '--timestamp-unit=s'])('%s writes no line protocol', async (flag) => {
  put('lines.lp', 'lines v=1 1\n')
  const { exit, stderr } = await run(['import', 'lines.lp', flag])
  expect(stderr).toContain('has no effect on files of the format line')
  expect(exit).toBe(2)
  expect((await run(['query', '-e', 'SHOW MEASUREMENTS', '--format', 'csv'])).stdout).not.toContain('lines')
})

test('a table of long texts is larger than a server takes at once, and arrives', async () => {
  const instance = await DuckDBInstance.create(':memory:')
  const connection = await instance.connect()
  const columns = Array.from({ length: 100 }, (_, i) => `repeat('x', 150) AS s${i}`)
  const path = join(folder, 'wide.parquet')
  await connection.run(`COPY (SELECT 1700000000 + r AS time, ${columns.join()} FROM range(2100) t(r)) TO '${path}'`)
  instance.closeSync()
  const { exit, stderr } = await run(['import', 'wide.parquet'])
  expect(exit, stderr).toBe(0)
  expect(await ask('SELECT count(s0), count(s99) FROM wide')).toContain('2100,2100')
})

test('several files at the same time are all there', async () => {
  const names = Array.from({ length: 6 }, (_, file) => {
    const lines = Array.from({ length: 3000 }, (_, row) => `many,file=f${file} v=${row} ${row}`)
    put(`many${file}.lp`, lines.join('\n'))
    return `many${file}.lp`
  })
  const { exit, stderr } = await run(['import', ...names, '--jobs', '3', '--resume'])
  expect(exit, stderr).toBe(0)
  expect(stderr).toContain('imported 18.0k lines of 6 files')
  expect(await ask('SELECT count(v) FROM many')).toContain('18000')
})

test('a table comes from stdin when it is told what to call it', async () => {
  const text = 'time,host,v\n2026-01-01T00:00:00Z,a,1\n'
  expect((await run(['import', '-', '--format', 'csv'], text)).stderr).toContain('add --measurement NAME')
  const { exit, stderr } = await run(['import', '-', '--format', 'csv', '-m', 'piped', '--tags', 'host'], text)
  expect(exit, stderr).toBe(0)
  expect(await ask('SELECT * FROM piped')).toContain('piped,,1767225600000000000,a,1')
})

test('whole numbers go into a float that is there, and a column into the tag that is there', async () => {
  put('tuesday.csv', 'time,host,v\n2026-01-02T00:00:00Z,a,1.5\n')
  put('monday.csv', 'time,host,v\n2026-01-01T00:00:00Z,a,2\n')
  for (const args of [['tuesday.csv', '--tags', 'host'], ['monday.csv']]) {
    const { exit, stderr } = await run(['import', ...args, '-m', 'room'])
    expect(exit, stderr).toBe(0)
  }
  expect(await ask('SELECT sum(v) FROM room GROUP BY host')).toContain('room,host=a,0,3.5')
})

test('a dry run shows what becomes of columns, and the first points', async () => {
  put('dry.csv', 'time,host,v\n2026-01-01T00:00:00Z,a,1.5\n2026-01-01T00:00:00Z,b,2\n')
  const refused = await run(['import', 'dry.csv', '--dry-run'])
  expect(refused.exit).toBe(2)
  expect(refused.stderr).toMatch(/1 of 2 rows have the series and time of another row.*--tags host/s)
  const { exit, stderr } = await run(['import', 'dry.csv', '--dry-run', '--duplicates', 'last'])
  expect(exit).toBe(0)
  expect(stderr).toMatch(/^v +DOUBLE +field v float$/m)
  expect(stderr).toContain('dry host="a",v=1.5 1767225600000000000')
  const { stdout } = await run(['import', 'dry.csv', '--dry-run', '--tags', 'host', '--json'])
  expect(JSON.parse(stdout).points).toEqual([
    'dry,host=a v=1.5 1767225600000000000',
    'dry,host=b v=2 1767225600000000000',
  ])
  expect(await ask('SHOW MEASUREMENTS')).not.toContain('dry')
})

test('more refused than --max-errors ends it with what to do next', async () => {
  put('bad.lp', 'bad v=1 1\nbad v=\nbad v=\n')
  const { exit, stderr } = await run(['import', 'bad.lp', '--max-errors', '1'])
  expect(exit).toBe(1)
  expect(stderr).toContain('2 of 3 were refused')
  expect(stderr).toContain('--errors-file FILE')
})

test('a condition that does not parse is told in the words of the server', async () => {
  put('where.csv', 'time,v\n2026-01-01T00:00:00Z,1\n')
  await run(['import', 'where.csv'])
  const { exit, stderr } = await run(['export', '-m', 'where', '--where', 'host =', '--out', 'never'])
  expect(exit).toBe(1)
  expect(stderr).toContain('error parsing query: found )')
})

test('CSV on stdout is of one measurement', async () => {
  for (const name of ['one', 'two']) {
    put(`${name}.csv`, 'time,host,v\n2026-01-01T00:00:00Z,a,1\n')
    await run(['import', `${name}.csv`, '--tags', 'host'])
  }
  const { exit, stderr } = await run(['export', '--format', 'csv', '--out', '-'])
  expect(exit).toBe(1)
  expect(stderr).toContain('--measurement')
  const one = await run(['export', '--format', 'csv', '--out', '-', '-m', 'one'])
  expect(one.stdout).toBe('time,host,v\n1767225600000000000,a,1\n')
})

test.each(['line', 'csv', 'jsonl', 'parquet'])('what is exported as %s by day comes back as it was', async (format) => {
  put(
    'round.csv',
    'time,host,f,i,s\n2026-01-01T00:00:00Z,a,1.5,9007199254740993,"x, y"\n2026-01-02T00:00:00.000000001Z,,2.5,,\n',
  )
  await run(['import', 'round.csv', '--tags', 'host', '-m', 'round'])
  const compress = format === 'parquet' ? [] : ['--compress', 'gzip']
  const out = `out-${format}`
  const flags = ['-m', 'round', '--format', format, '--partition', 'day', ...compress, '--out', out]
  const exported = await run(['export', ...flags])
  expect(exported.exit, exported.stderr).toBe(0)
  const again = await run(['export', ...flags, '--resume'])
  expect(again.stderr).toContain('2 rows, 2 files')
  const before = await ask('SELECT * FROM round')
  await ask('DROP MEASUREMENT round')
  const ending = { line: 'lp.gz', csv: 'csv.gz', jsonl: 'jsonl.gz', parquet: 'parquet' }[format]
  const files = ['2026-01-01', '2026-01-02'].map((day) => join(out, 'round', `${day}.${ending}`))
  const imported = await run(['import', ...files])
  expect(imported.exit, imported.stderr).toBe(0)
  expect(await ask('SELECT * FROM round')).toBe(before)
})

const EXPORT = `# INFLUXDB EXPORT: 1677-09-21T00:12:43Z - 2262-04-11T23:47:16Z
# DDL
CREATE DATABASE farm WITH NAME seasons
CREATE DATABASE mill WITH NAME autogen
# DML
# CONTEXT-DATABASE:farm
# CONTEXT-RETENTION-POLICY:seasons
# writing tsm data
rain,field=north mm=4i 1700000000000000000
rain,field=south mm=5i 1700000000000000000
# CONTEXT-DATABASE:mill
# CONTEXT-RETENTION-POLICY:autogen
# writing wal data
flour kg=1.5 1700000000000000000
`

test.each([
  ['import', 'as the tool writes it', (text: string) => Buffer.from(text), ['import', 'FILE.export']],
  ['import', 'under any name', (text: string) => Buffer.from(text), ['import', 'FILE.txt']],
  ['import', 'from Windows, packed', (text: string) => gzipSync(text.replaceAll('\n', '\r\n')), ['import', 'FILE.gz']],
  ['load', 'packed', (text: string) => gzipSync(text), ['backfill', 'load', '--from-export', 'FILE']],
  ['shell', 'for the shell', (text: string) => Buffer.from(text), ['shell', '-import', '-path', 'FILE']],
])('%s takes an export of several databases %s', async (_, name, pack, args) => {
  const file = name.replaceAll(/\W/g, '-')
  const words = args.map((word) => word.replace('FILE', file))
  writeFileSync(join(folder, words.at(-1)!), pack(EXPORT))
  const { exit, stdout, stderr } = await runHere([...words, '-H', server.url], { cwd: folder })
  expect(exit, stderr).toBe(0)
  if (args[0] === 'shell') expect(stdout).toContain('Processed 2 commands\nProcessed 3 inserts\nFailed 0 inserts')
  const query = 'SELECT sum(mm) FROM farm.seasons.rain; SELECT kg FROM mill.autogen.flour'
  const answer = await runHere(['query', '-e', query, '--format', 'csv', '-H', server.url], { cwd: folder })
  expect(answer.stdout).toMatch(/rain,,\S+,9\n[\s\S]*flour,,\S+,1.5\n/)
  await runHere(['query', '-e', 'DROP DATABASE farm; DROP DATABASE mill', '-H', server.url], { cwd: folder })
})

test('line protocol with the line ends of Windows arrives whole', async () => {
  put('windows.lp', 'crlf,a=b s="two\r\nlines" 1\r\n\r\ncrlf,a=c on=true 2\r\n')
  const { exit, stderr } = await run(['import', 'windows.lp'])
  expect(exit, stderr).toBe(0)
  expect(await ask('SELECT * FROM crlf')).toBe('name,tags,time,a,on,s\ncrlf,,1,b,,"two\r\nlines"\ncrlf,,2,c,true,\n')
})

test('an export that goes to one database gets its policies there, and the user hears of both', async () => {
  put('several.txt', EXPORT)
  const { exit, stderr } = await run(['import', 'several.txt'])
  expect(exit, stderr).toBe(0)
  expect(stderr).toContain('the policy seasons of iot now keeps points forever')
  expect(stderr).toContain('the file contains farm, mill and perhaps more databases; all of their points go to iot')
  expect(await ask('SELECT mm FROM seasons.rain')).toContain('rain,,1700000000000000000,4')
})

test('a dump of an empty database loads as one', async () => {
  await runHere(['db', 'create', 'hollow', '-H', server.url])
  const dump = ['backfill', 'dump', '--source', server.url, '-d', 'hollow', '--out', 'hollow']
  expect(await runHere(dump, { cwd: folder })).toMatchObject({ exit: 0 })
  const load = await runHere(['backfill', 'load', '--from-dir', 'hollow', '--data-dir', 'filled'], { cwd: folder })
  expect(load.exit, load.stderr).toBe(0)
  const { stdout } = await runHere(['db', 'list', '--data-dir', 'filled'], { cwd: folder })
  expect(stdout).toContain('hollow')
})

test('a quote that is left open costs its own line only', async () => {
  const lines = Array.from({ length: 100 }, (_, row) => `quoted v=${row},s="t${row}" ${row + 1}`)
  lines[3] = 'quoted v=3,s="t3 4'
  put('quote.lp', lines.join('\n'))
  const { exit, stderr } = await run(['import', 'quote.lp', '--errors-file', 'quote.errors'])
  expect(exit).toBe(3)
  expect(stderr).toContain('rejected 1')
  expect(await ask('SELECT count(v) FROM quoted')).toContain(',99')
  const kept = readFileSync(join(folder, 'quote.errors'), 'utf8')
  expect(kept.split('\n').filter((line) => line !== '' && !line.startsWith('#'))).toEqual([lines[3]])
})

test('an export goes into a database of another name, with the policy that it had', async () => {
  await run(['query', '-e', 'CREATE RETENTION POLICY year ON iot DURATION 365d REPLICATION 1'])
  await run(['write', `kept v=1 ${Date.now()}000000`, '--rp', 'year'])
  await run(['export', '-m', 'kept', '--all-policies', '--out', 'exported'])
  for (const more of [[], ['--format', 'influx-export']]) {
    const name = `other${more.length}`
    const args = ['import', 'exported', '-d', name, '--create-database', '-H', server.url, ...more]
    const { exit, stderr } = await runHere(args, { cwd: folder })
    expect(exit, stderr).toBe(0)
    const shown = await ask(`SHOW RETENTION POLICIES ON ${name}; SELECT v FROM ${name}.year.kept`)
    expect(shown).toContain('year,8760h0m0s')
    expect(shown).toMatch(/kept,,\d{19},1/)
  }
})

test.each(['csv', 'parquet'])(
  '%s files of several policies are not merged, and the hint keeps them apart',
  async (format) => {
    const [from, to] = [`from_${format}`, `to_${format}`]
    const here = (...args: string[]) => runHere([...args, '-H', server.url], { cwd: folder })
    await ask(`CREATE DATABASE ${from}; CREATE RETENTION POLICY y ON ${from} DURATION INF REPLICATION 1`)
    await here('write', 'm v=1 5', '-d', from)
    await here('write', 'm v=2 5', '-d', from, '--rp', 'y')
    await here('export', '-d', from, '--all-policies', '--format', format, '--out', to)
    const { exit, stderr } = await here('import', '-d', to, to)
    expect(exit, stderr).toBe(2)
    for (const [, command] of stderr.matchAll(/^ +hyperbyte (.*)/gm)) {
      expect(await runHere(splitShellWords(command), { cwd: folder }), command).toMatchObject({ exit: 0 })
    }
    expect(await ask(`SELECT v FROM ${to}.autogen.m`)).toContain('m,,5,1')
    expect(await ask(`SELECT v FROM ${to}.y.m`)).toContain('m,,5,2')
  },
)

test('a packed file that is not whole is named, and packed lines are read from stdin', async () => {
  const packed = gzipSync(Array.from({ length: 1000 }, (_, row) => `packed v=${Math.sin(row)} ${row}`).join('\n'))
  writeFileSync(join(folder, 'cut.lp.gz'), packed.subarray(0, packed.length >> 1))
  const { exit, stderr } = await run(['import', 'cut.lp.gz'])
  expect(exit).toBe(1)
  expect(stderr).toContain('cannot read cut.lp.gz: unexpected end of file')
  writeFileSync(join(folder, 'whole.lp.gz'), packed)
  const place = `-H ${server.url} -d iot`
  const piped = spawnSync('sh', ['-c', `node "${BIN}" write ${place} - < whole.lp.gz`], {
    cwd: folder,
    encoding: 'utf8',
  })
  expect(piped.status, piped.stderr).toBe(0)
  const headed = spawnSync(
    'bash',
    ['-c', `node "${BIN}" export ${place} -m packed | head -1; echo \${PIPESTATUS[0]}`],
    {
      cwd: folder,
      encoding: 'utf8',
    },
  )
  expect(headed.stdout, headed.stderr).toMatch(/\n0\n$/)
  expect(headed.stderr).not.toContain('EPIPE')
})

test('times that are no nanoseconds are refused unless somebody says that they are', async () => {
  put('seconds.lp', 'coarse,a=b v=1 1767607200\ncoarse,a=b v=2 1767607260\n')
  const refused = await run(['import', 'seconds.lp'])
  expect(refused).toMatchObject({ exit: 2, stderr: expect.stringContaining('--precision s') })
  expect(await run(['import', 'seconds.lp', '--precision', 's'])).toMatchObject({ exit: 0 })
  expect(await ask('SELECT v FROM coarse')).toContain('coarse,,1767607260000000000,2')
  expect(await run(['import', 'seconds.lp', '--precision', 'ns'])).toMatchObject({ exit: 0 })
})
