/** The pages show what the server has, and keep what the user has typed. These tests also run on ClickHouse. */

import { readFile } from 'node:fs/promises'
import type { Page } from 'playwright-core'
import { expect } from 'vitest'
import { dragOverChart } from '../../scripts/open-browser.mjs'
import { needs } from '../support/needs.ts'
import {
  ago,
  cellsOf,
  choose,
  click,
  fill,
  PLACE,
  post,
  runText,
  see,
  shareBrowser,
  shareServer,
  visit,
} from './browse.ts'

const { test } = needs('chromium')
shareBrowser()
const shared = shareServer()

const ask = (q: string) => post(shared.url, '/query', new URLSearchParams({ q }))
const editorOf = (page: Page) => page.getByRole('textbox', { name: 'Query text' })
const linesOf = (page: Page) => editorOf(page).locator('.cm-line').allTextContents()

let databaseCount = 0

async function open(lines: string, view = '', options = {}) {
  const database = `db${++databaseCount}`
  const write = (text: string, policy = '') => post(shared.url, `/write?db=${database}&rp=${policy}`, text)
  await ask(`CREATE DATABASE ${database} WITH SHARD DURATION 52w`)
  await write(lines)
  return { ...(await visit(shared.url, `#explore?db=${database}${view}`, options)), database, write }
}

test('a typed year in Berlin has 8,760 hours in the table and the CSV', async () => {
  const lines = Array.from({ length: 9000 }, (_, i) => `m v=1 ${Date.UTC(2022, 11, 28, i)}000000`)
  const { page } = await open(lines.join('\n'), '&m=m&fn=sum&as=table', { timezoneId: 'Europe/Berlin' })
  await page.getByLabel('Time range').selectOption('From … to …')
  await fill(page, { From: '2023-01-01T00:00', To: '2024-01-01T00:00' })
  await click(page, 'Show')
  for (const [fn, caption] of [
    ['Sum', 'The sum of each 6h'],
    ['Points', 'The points'],
  ]) {
    await page.getByLabel('Function').selectOption(fn)
    await see(page, `${caption}, from 2023-01-01 00:00:00 to 2024-01-01 00:00:00.`)
    const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'CSV')])
    const rows = (await readFile(await download.path(), 'utf8')).trim().split('\r\n').slice(1)
    expect(rows.reduce((sum, row) => sum + Number(row.split(',')[1]), 0)).toBe(8760)
  }
})

test('a local time that occurs twice has its offset', async () => {
  const lines = [-1, 0, 1, 2].map((hour) => `m v=1 ${Date.UTC(2023, 9, 29, hour)}000000`)
  const { page } = await open(lines.join('\n'), '&m=m&as=table', { timezoneId: 'Europe/Berlin' })
  await runText(page, 'SELECT v FROM m')
  await see(page, '2023-10-29 01:00:00')
  const times = (await cellsOf(page, 'Rows')).filter((cell) => cell !== '1').map((cell) => cell.slice(11))
  expect(times).toEqual(['01:00:00', '02:00:00 +02:00', '02:00:00 +01:00', '03:00:00'])
})

test('the table has the rows of the chart, and the legend has no value where a series is silent', async () => {
  const line = (k: string, i: number) => `m,k=${k} v=100000.01 ${ago(600 * i)}`
  const lines = Array.from({ length: 1000 }, (_, i) => [line('a', i), ...(i < 400 || i > 600 ? [line('b', i)] : [])])
  const { page } = await open(lines.flat().join('\n'), '&m=m&span=7d')
  await page.locator('.u-over').hover()
  await expect.poll(() => page.locator('.legend button').allTextContents()).toEqual([' k=a 100000.01', ' k=b no value'])
  await choose(page, 'Table')
  await expect.poll(() => page.getByRole('columnheader').allTextContents()).toEqual(['time', 'min', 'max', 'k'])
})

test('an old state is marked as carried over, and the future has none', async () => {
  const { page, database } = await open(`door v="shut" ${ago(3 * 86_400 + 60)}`, '&m=door&span=1h')
  await see(page, /shut, carried over from 3d\S* ago/)
  await page.goto(`${shared.url}/#explore?db=${database}&m=door&from=2200-01-01&to=2200-01-02`)
  await see(page, 'no value')
})

test('the editor keeps what is typed, and has the query of the answer after Back and a reload', async () => {
  const { page } = await open(`heat celsius=20,maintotal=7 ${ago(60)}`, '&m=heat&as=table')
  await fill(page, { 'Query text': 'SELECT * FROM heat WHERE celsiu' })
  await page.keyboard.type('s')
  await page.keyboard.press('Control+Space')
  await page.keyboard.press('Enter')
  await page.keyboard.type('> 1')
  const typed = ['SELECT * FROM heat WHERE celsius', '> 1']
  await choose(page, 'Series')
  await choose(page, 'Query')
  await expect.poll(() => linesOf(page)).toEqual(typed)

  await click(page, 'Run')
  await page.waitForURL(/q=SELECT/)
  const second = ['-- two', 'SELECT maintotal FROM heat; SELECT celsius FROM heat']
  await runText(page, second.join('\n'))
  await page.waitForURL(/maintotal/)
  await page.goBack()
  await expect.poll(() => linesOf(page)).toEqual(typed)
  await page.goForward()
  await page.reload()
  await expect.poll(() => linesOf(page)).toEqual(second)
  await expect.poll(() => cellsOf(page, 'Rows')).toContain('7')
})

test('Live follows new points after a zoom and for a query with a comment, and is off for fixed times', async () => {
  const { page, write } = await open(`m v=1 ${ago(60)}`, '&m=m')
  const live = page.getByRole('button', { name: 'Live' })
  await dragOverChart(page, { left: 0.1, top: 0.1, right: 0.2, bottom: 0.5 })
  await page.waitForURL(/from=/)
  await live.click()
  await write(`m v=2 ${ago(30)}`)
  await see(page, '1 to 2')
  await click(page, 'Run')
  await see(page, 'The answer of your query')
  expect([await live.isDisabled(), await live.getAttribute('aria-pressed')]).toEqual([true, 'false'])
  await runText(page, '-- all\nSELECT v FROM m')
  await page.locator('[aria-pressed=true]', { hasText: 'Live' }).waitFor()
  await write(`m v=3 ${ago(20)}`)
  await see(page, '1 to 3')
})

test('lists and ages follow the server', async () => {
  const { page, write } = await open(`m,k=a v=1 ${ago(7200)}`, '&m=m&panel=series')
  await expect.poll(() => cellsOf(page, 'Series')).toEqual(['k=a', expect.stringMatching(/^2h/)])
  await write(`m,k=a v=1,added=2 ${ago(0)}\nm,k=a,room=b v=1\nother v=1`)
  await ask('CREATE DATABASE elsewhere')
  await page.getByRole('radio', { name: 'added', checked: false }).waitFor()
  await page.locator('summary', { hasText: 'room' }).click()
  await page.getByRole('searchbox', { name: 'Find a value of room' }).press('Escape')
  expect(await page.evaluate('document.activeElement.textContent')).toBe('room')
  await page.getByRole('option', { name: 'elsewhere' }).waitFor({ state: 'attached' })
  await expect.poll(() => cellsOf(page, 'Series')).not.toContainEqual(expect.stringMatching(/^2h/))
  await page.getByRole('searchbox', { name: 'Find a measurement' }).fill('oth')
  await page.keyboard.press('Enter')
  await page.getByRole('heading', { name: 'other' }).waitFor()
})

test('the verdict tells a silent server from a refusal', async () => {
  const { page } = await open('m v=1')
  await page.locator('summary .verdict').waitFor()
  await page.route('**/top', (route) => route.fulfill({ status: 403, json: { error: 'this login may not monitor' } }))
  await see(page, 'This login may not monitor')
  await page.route('**/top', () => {})
  await see(page, 'No response')
})

test('Connect shows a write under its own policy, and says why a request was refused', async () => {
  const { page, database, write, problems } = await open('m v=1')
  await ask(`CREATE RETENTION POLICY week ON ${database} DURATION 7d REPLICATION 1`)
  await write('m v=1 \nm,k=a v=1\nm,k=b v=1', 'week')
  await click(page, 'Connect', 'link')
  await see(page, 'has sent 1 point,')
  await page.getByLabel('Database').selectOption(`${database}/week`)
  await see(page, 'has sent 3 points')
  await fetch(`${shared.url}/write?db=${database}`)
  await fetch(`${shared.url}/wirte?db=${database}`, { method: 'POST' })
  await fetch(`${shared.url}/write?db=${database}`, { method: 'POST', body: 'm v=1\r\n' })
  for (const text of ['GET /write; use POST', 'POST /wirte', 'end in CRLF']) await see(page, text)
  await choose(page, 'Grafana')
  await see(page, 'Default bucket')
  await choose(page, 'SQL')
  await see(page, 'Insecure Connection')
  await choose(page, 'Python')
  await see(page, `database="${database}/week"`)
  expect(problems).toEqual([])
})

test('the page opens in a browser whose language is no valid tag', async () => {
  const { page } = await open('m v=1', '&m=m')
  await page.addInitScript("Object.defineProperty(navigator, 'language', { value: 'C' })")
  await page.reload()
  await page.getByRole('img', { name: /A chart/ }).waitFor()
})

test('the table and the CSV have the states of the chart, also those from before the range', async () => {
  const old = ago(5 * 86_400)
  const { page } = await open(
    `win,n=a open=true ${old}\nwin,n=b open=true ${old}\nwin,n=a open=false ${ago(3600)}`,
    '&m=win&as=table',
  )
  await expect
    .poll(async () => (await cellsOf(page, 'Rows')).filter((cell) => cell.length < 6).join())
    .toBe('true,a,false,a,true,b')
  const [download] = await Promise.all([page.waitForEvent('download'), click(page, 'CSV')])
  expect(await readFile(await download.path(), 'utf8')).toMatch(/true,a\r\n.*false,a\r\n.*true,b\r\n$/)
})

test('a state in a range of the past has no age', async () => {
  const lines = Array.from({ length: 2000 }, (_, i) => `m v=true ${ago(30 * i)}`)
  const [from, to] = [8, 4].map((hours) => new Date(Date.now() - hours * 3_600_000).toISOString())
  const { page } = await open(lines.join('\n'), `&m=m&from=${from}&to=${to}`)
  await expect.poll(() => page.locator('.legend b').allTextContents()).toEqual(['true'])
})

test('a query with too many rows names the series that it lacks, and times with a zone have a chart', async () => {
  const lines = ['a', 'b', 'c'].flatMap((room) =>
    Array.from({ length: 60_000 }, (_, i) => `m,room=${room} v=1 ${i}000000000`),
  )
  const { page } = await open(lines.join('\n'), '&m=m')
  await runText(page, "SELECT v FROM m GROUP BY room tz('Europe/Berlin')")
  await see(page, 'The series room=b is incomplete. These series are missing: room=c.')
  await page.getByRole('img', { name: /A chart of 2 series/ }).waitFor()
  await choose(page, 'Table')
  await see(page, '1970-01-01 05:30:01')
  await click(page, 'Last')
  await see(page, '99901 to 100000')
})

test('under Live, the caret stays, the table begins with the newest row, and a refresh that hangs is named', async () => {
  const { page, write } = await open(`m v=1 ${ago(60)}`, '&m=m&span=5m&fn=points&as=table&live=1')
  await editorOf(page).getByText('SELECT').dblclick()
  const before = await linesOf(page)
  for (const v of [2, 3]) {
    await write(`m v=${v} ${ago(60 - v)}`)
    await expect.poll(async () => (await cellsOf(page, 'Rows'))[1]).toBe(String(v))
  }
  await page.keyboard.type('select')
  expect(await linesOf(page)).toEqual(before.with(0, before[0].replace('SELECT', 'select')))
  await page.route('**/query*', () => {})
  await see(page, 'This view is out of date')
})

test('a typed query comes back with its language, and an empty answer of SQL has the stored times', async () => {
  const { page } = await open('m v=1 86400000000000', '&m=m&utc=1')
  await runText(page, 'SELECT v FROM m')
  await page.waitForURL(/q=SELECT/)
  await choose(page, 'SQL')
  await runText(page, 'SELECT * FROM m WHERE time > now()')
  // With ClickHouse, the server does not know the stored times.
  if (PLACE !== 'clickhouse') await see(page, 'The points of m are from 1970-01-02 00:00:00 to')
  await choose(page, 'InfluxQL')
  await expect.poll(() => linesOf(page)).toEqual(['SELECT v FROM m'])
})

test('Enter waits for the values of a tag, Tab closes its menu, and Live works after a correction', async () => {
  const { page } = await open('m,k=first v=1\nm,k=second v=1', '&m=m')
  await page.locator('summary', { hasText: 'k' }).click()
  await page.getByRole('checkbox', { name: 'first' }).waitFor()
  const isPressed = Promise.withResolvers<void>()
  await page.route('**/query*', (route) => isPressed.promise.then(() => route.fallback()))
  const search = page.getByRole('searchbox', { name: 'Find a value of k' })
  await search.fill('sec')
  await search.press('Enter')
  isPressed.resolve()
  await page.waitForURL(/tag\.k=second/)
  await page.getByLabel('Time range').focus()
  await search.waitFor({ state: 'detached' })
  await click(page, 'Correct points')
  await choose(page, 'Table')
  await page.getByRole('button', { name: 'Live', disabled: false }).waitFor()
})

test('Connect counts no query of the console, and a query does not change the age of a point', async () => {
  const { page, database } = await open('m v=1', '&m=m')
  await page.getByRole('img', { name: /A chart/ }).waitFor()
  await click(page, 'Connect', 'link')
  await see(page, /has sent 1 point, most recently [3-9]/)
  await choose(page, 'Grafana')
  await see(page, 'Waiting for the first query')
  await post(shared.url, `/query?db=${database}`, new URLSearchParams({ q: 'SELECT v FROM m' }))
  await see(page, 'has sent 1 query,')
  await choose(page, 'Telegraf')
  expect(await page.getByText('has sent 1 point').textContent()).toMatch(/most recently ([3-9]|\d\d|\dm)/)
})

test('the refusals of other buckets do not push out those of the chosen one', async () => {
  const { page, database } = await open('m v=1')
  await fetch(`${shared.url}/write?db=${database}`, { method: 'POST', body: 'm v="own"' })
  for (const other of 'abcde') await fetch(`${shared.url}/write?db=absent-${other}`, { method: 'POST', body: 'm v=1' })
  await click(page, 'Connect', 'link')
  await see(page, 'absent-e')
  await see(page, 'field type conflict')
})
