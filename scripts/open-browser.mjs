// The installed Chromium under Playwright, for the tests, pictures and measurements of the console. It resolves no name.

import { execFileSync } from 'node:child_process'
import { chromium } from 'playwright-core'

/** `prefersShell`: use Chromium's headless shell if it is installed. It has the same engine, but builds no window around each page. */
export function openBrowser({ prefersShell = false } = {}) {
  const names = prefersShell ? ['chromium-headless-shell', 'chromium'] : ['chromium']
  const search = names.map((name) => `command -v ${name}`).join(' || ')
  return chromium.launch({
    executablePath: execFileSync('sh', ['-c', search], { encoding: 'utf8' }).trim(),
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-proxy-server',
      '--host-resolver-rules=MAP console.test 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    ],
  })
}

/** Drags over the chart. Each bound is a share of the drawn area, from its upper left corner. */
export async function dragOverChart(page, { left, top, right, bottom }) {
  const area = page.locator('[aria-busy=false] .u-over')
  await area.scrollIntoViewIfNeeded()
  const { x, y, width, height } = await area.boundingBox()
  await page.mouse.move(x + left * width, y + top * height)
  await page.mouse.down()
  await page.mouse.move(x + right * width, y + bottom * height)
  await page.mouse.up()
}
