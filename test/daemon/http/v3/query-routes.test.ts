/** The HTTP routes of InfluxDB 3, beside the recorded answers of Core. */

import { expect, test } from 'vitest'
import { DEFAULT_HTTP_SETTINGS } from '../../../../src/daemon/http/http-settings.ts'
import { openPlant, readRecorded } from './open-plant.ts'

const { db, served, token, createToken } = await openPlant({
  limits: { ...DEFAULT_HTTP_SETTINGS.limits, maxRowLimit: 20 },
})

const headersOf = (value: string) => ({ authorization: `Bearer ${value}` })

async function send(method: string, route: string, document?: object, value = token): Promise<string> {
  const options = { headers: headersOf(value), ...(document && { body: JSON.stringify(document) }) }
  const { status, text } = await served.send(method, `/api/v3/${route}`, options)
  return `${status} ${text}`.trim()
}

const ask = (q: string, more = {}, value = token) => send('POST', 'query_influxql', { db: 'plant', q, ...more }, value)

const RECORDED = readRecorded('answers.jsonl')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line))
  .filter(({ kind }) => kind === 'influxql')

test.each(RECORDED)('$q', async ({ q, params, columns, rows }) => {
  const entriesOf = (row: unknown[]) => row.flatMap((value, at) => (value === null ? [] : [[columns[at][0], value]]))
  const answer = await ask(q, { params })
  expect(answer).toMatch(/^200 /)
  expect(JSON.parse(answer.slice(4)).map(Object.entries)).toEqual(rows.map(entriesOf))
})

interface RecordedExchange {
  readonly request: string
  readonly body: string
  readonly headers: Record<string, string>
  readonly status: number
  readonly contentType: string
  readonly text: string
}

function parseExchange(block: string): RecordedExchange {
  const linesOf = (mark: string) => block.split('\n').flatMap((line) => (line[0] === mark ? line.slice(2) : []))
  const [request, ...rest] = linesOf('>')
  const [head, ...text] = linesOf('<')
  const isHeader = (line: string) => /^(Accept|Authorization): /.test(line)
  const named = rest.filter(isHeader).map((line) => line.replace('TOKEN', token).split(': '))
  const headers = new Map([
    ...Object.entries(headersOf(token)),
    ...named.map(([name, value]) => [name.toLowerCase(), value] as const),
  ])
  if (headers.get('authorization') === '(none)') headers.delete('authorization')
  const body = rest.filter((line) => !isHeader(line)).join('\n')
  const status = Number(head.slice(0, 3))
  return {
    request,
    body,
    headers: Object.fromEntries(headers),
    status,
    contentType: head.slice(4),
    text: text.join('\n'),
  }
}

const EXCHANGES = readRecorded('http.txt').trim().split('\n\n').map(parseExchange)

/** Where the answer differs on purpose, as docs/reference/influxdb-3.md says: a part of the request, and our status. */
const DIFFERENCES: readonly (readonly [RegExp, number | null])[] = [
  [/^GET \/(ping|health)/, null],
  [/configure\/table/, 404],
  [/"format":"parquet"/, 400],
  [/\[1, 2\] AS list/, 400],
  [/api\/v2\/write/, 404],
  // Core shows only the values of the last day.
  [/SHOW TAG VALUES/, 200],
  // The list has our databases, and JSON is the default.
  [/^GET \/api\/v3\/configure\/database/, 200],
]

test('the recorded exchanges get the same answers', async () => {
  for (const recorded of EXCHANGES) {
    const { request, body, headers } = recorded
    const name = `${request} ${body}`
    const difference = DIFFERENCES.find(([pattern]) => pattern.test(name))
    if (difference?.[1] === null) continue
    const [method, target] = request.split(' ')
    const answer = await served.send(method, target, { headers, body })
    // Each fault of a statement gets 400.
    const status = difference?.[1] ?? ([405, 500].includes(recorded.status) ? 400 : recorded.status)
    expect(answer.status, `${name}: ${answer.text}`).toBe(status)
    if (status !== 200 || difference !== undefined) continue
    expect(answer.text, name).toBe(recorded.text)
    if (recorded.text !== '') expect(answer.headers['content-type'], name).toBe(recorded.contentType)
  }
})

test.each([
  ['jsonl', '{"iox::measurement":"tank","time":"2026-03-29T00:05:00","note":"pump, left"}'],
  ['csv', 'iox::measurement,time,note\ntank,2026-03-29T00:05:00,"pump, left"'],
])('the format %s', async (format, text) => {
  expect(await ask("SELECT note FROM tank WHERE id = 't2' AND note =~ /pump/ LIMIT 1", { format })).toBe(`200 ${text}`)
})

test("JSON has Core's text for the recorded values other than the array", async () => {
  const { body, text } = EXCHANGES.find((each) => each.body.includes('[1, 2] AS list'))!
  const document = JSON.parse(body.replace(', [1, 2] AS list', ''))
  expect(await send('POST', 'query_sql', document)).toBe(`200 ${text.replace(',"list":[1,2]', '')}`)
})

test('a column has one type for all measurements', async () => {
  await db.write('a v=1.5 1\nb v=2i 1\nc v="x" 1', 'plant')
  const row = (name: string, value: string) =>
    `{"iox::measurement":"${name}","time":"1970-01-01T00:00:00.000000001","max":${value}}`
  expect(await ask('SELECT max(v::float) FROM a, b')).toBe(`200 [${row('a', '1.5')},${row('b', '2.0')}]`)
  expect(await ask('SELECT max(v) FROM a, b')).toBe(`200 [${row('a', '1.5')},${row('b', '2.0')}]`)
})

test('an answer over http.max-row-limit fails, because a table cannot say that it is cut', async () => {
  expect(await ask('SELECT * FROM /./')).toMatch(/^400 .*http.max-row-limit/)
})

test.each([
  [{ q: 'SELECT * INTO copy FROM tank' }, /^400 .*only SELECT, SHOW and EXPLAIN/],
  [{ q: 'SELECT * FROM tank', format: 'parquet' }, /^400 .*hyperbyte export/],
  [{ q: 'SELECT * FROM tank', params: { a: [1] } }, /^400 .*params must be/],
  [{ q: 1 }, /^400 .*q must be a string/],
  [{ q: 'SELECT * FROM tank', db: 'missing' }, /^404 .*database not found: missing/],
])('%j is refused', async (document, refusal) => {
  expect(await send('POST', 'query_influxql', { db: 'plant', ...document })).toMatch(refusal)
})

test('a token with a tag gets its series in InfluxQL, and no SQL', async () => {
  const north = await createToken('north', { scopes: ['read:plant'], tag: { key: 'site', values: ['north'] } })
  const answer = await ask('SELECT count(level) FROM tank GROUP BY site', {}, north)
  expect(JSON.parse(answer.slice(4))).toEqual([expect.objectContaining({ site: 'north' })])
  expect(await send('POST', 'query_sql', { db: 'plant', q: 'SELECT 1' }, north)).toMatch(/^403 .*only in InfluxQL/)
})

test('a period gets the shards that suit it, also when it changes', async () => {
  const policy = async () => (await db.ask('SHOW RETENTION POLICIES ON shed'))[0]
  expect(await send('POST', 'configure/database', { db: 'shed', retention_period: '1day 12h' })).toBe('200')
  expect(await policy()).toContain('duration=36h0m0s shardGroupDuration=1h0m0s')
  expect(await send('DELETE', 'configure/database/retention_period?db=shed')).toBe('200')
  expect(await policy()).toContain('duration=0s shardGroupDuration=168h0m0s')
  expect(await send('PUT', 'configure/database', { db: 'shed', retention_period: '0d' })).toMatch(/^400 .*no period/)
})

test('write_lp creates no database for a caller who may not create one', async () => {
  const writer = await createToken('writer', { scopes: ['append:plant'] })
  const { status } = await served.send('POST', '/api/v3/write_lp?db=typo', {
    headers: headersOf(writer),
    body: 'm v=1',
  })
  expect([403, 404]).toContain(status)
  expect(await db.ask('SHOW DATABASES')).not.toContainEqual(expect.stringContaining('typo'))
})

test('a form in the body is told that it must be JSON', async () => {
  const options = { headers: headersOf(token), body: 'db=plant&q=SELECT+1' }
  const { status, text } = await served.send('POST', '/api/v3/query_sql', options)
  expect([status, text]).toEqual([400, expect.stringContaining('the body must be JSON')])
})

test('a 32-bit float has its shortest digits, and a negative zero its sign', async () => {
  const q = "SELECT CAST(0.1 AS REAL) AS a, CAST('-0' AS REAL) AS b"
  expect(await send('POST', 'query_sql', { db: 'plant', q })).toBe('200 [{"a":0.1,"b":-0.0}]')
})
