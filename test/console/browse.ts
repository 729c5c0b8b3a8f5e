/** Servers and pages for the tests in Chromium. HYPERBYTE_TEST_CONSOLE=cluster runs them on a node of a cluster. */

import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { Browser, Page } from 'playwright-core'
import { afterAll, beforeAll, expect, onTestFinished } from 'vitest'
import { openBrowser } from '../../scripts/open-browser.mjs'
import { TestDatabase } from '../clickhouse/test-database.ts'
import { TestCluster } from '../cluster/test-cluster.ts'
import { has } from '../support/needs.ts'
import { serveBin, stopServed } from '../support/serve-bin.ts'

export const LOCKED = { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' }
export const PASSWORD = 'größte Sorge'
export const ADMIN = { authorization: `Basic ${Buffer.from(`admin:${PASSWORD}`).toString('base64')}` }
export const PLACE = process.env['HYPERBYTE_TEST_CONSOLE']

let browser: Browser

/** Call it once in each file. */
export function shareBrowser(): void {
  beforeAll(async () => {
    if (has('chromium')) browser = await openBrowser({ prefersShell: true })
  })
  afterAll(() => browser?.close())
}

export async function serve(
  settings = {},
  onEnd: (end: () => Promise<void>) => void = onTestFinished,
): Promise<string> {
  if (PLACE === 'cluster')
    return (await TestCluster.start(settings, undefined, { isLocked: settings === LOCKED, onEnd })).urlOf(2)
  const environment = { ...settings, ...(PLACE === 'clickhouse' && TestDatabase.shared('all').environment) }
  const served = await serveBin(['--data-dir', await mkdtemp(path.join(tmpdir(), 'console-'))], { environment })
  onEnd(async () => void (await stopServed(served, 'SIGKILL')))
  return served.url
}

/** `url` is set before the first test of the file. */
export function shareServer(settings = {}) {
  const shared = { url: '' }
  const ends: (() => Promise<void>)[] = []
  beforeAll(async () => {
    if (has('chromium')) shared.url = await serve(settings, (end) => ends.push(end))
  })
  afterAll(() => Promise.all(ends.map((end) => end())))
  return shared
}

/** `problems` gets each error, dialog and violation of the policy, and each request to another place. */
export async function visit(url: string, fragment = '', options = {}) {
  const context = await browser.newContext({ timezoneId: 'Asia/Kathmandu', ...options })
  onTestFinished(() => context.close())
  const page = await context.newPage()
  page.setDefaultTimeout(60_000)
  const problems: string[] = []
  page.on('console', (message) => problems.push(message.text()))
  page.on('pageerror', (error) => problems.push(error.message))
  page.on('dialog', (dialog) => problems.push(dialog.message()))
  page.on('request', (request) => request.url().startsWith(`${url}/`) || problems.push(request.url()))
  await page.goto(`${url}/${fragment}`)
  return { page, problems }
}

export const click = (page: Page, name: string | RegExp, role: 'button' | 'link' = 'button') =>
  page.getByRole(role, { name, exact: true }).first().click()
export const see = (page: Page, text: string | RegExp) => page.getByText(text).first().waitFor()
export const cellsOf = (page: Page, table: string) =>
  page.getByRole('region', { name: table, exact: true }).locator('td').allTextContents()

/** The page follows its address, so it shows the choice a moment after the click. */
export async function choose(page: Page, name: string): Promise<void> {
  await page.getByRole('radio', { name, exact: true }).click()
  await page.getByRole('radio', { name, exact: true, checked: true }).waitFor()
}

export async function fill(page: Page, values: Record<string, string>): Promise<void> {
  for (const [label, value] of Object.entries(values))
    await page.getByRole('textbox', { name: label, exact: true }).fill(value)
}

export async function runText(page: Page, text: string): Promise<void> {
  await fill(page, { 'Query text': text })
  await click(page, 'Run')
}

export async function post(url: string, route: string, body: string | URLSearchParams, headers = {}): Promise<string> {
  const response = await fetch(url + route, { method: 'POST', body, headers })
  const text = await response.text()
  expect([response.ok, text]).toEqual([true, expect.not.stringContaining('"error"')])
  return text
}

export async function openBox(page: Page, low: number, high: number): Promise<void> {
  await page.getByText('Type the box instead').click()
  await page.getByLabel('Lowest value').fill(String(low))
  await page.getByLabel('Highest value').fill(String(high))
  await click(page, 'Preview')
}

/** The nanoseconds of a time before now. */
export const ago = (seconds: number) => `${Math.floor(Date.now() / 1000) - seconds}000000000`
