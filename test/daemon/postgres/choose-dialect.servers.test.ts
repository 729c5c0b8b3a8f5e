import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import pg from 'pg'
import { beforeAll, expect, onTestFinished, test } from 'vitest'
import { renderTemplate } from '../../../src/config/render-config.js'
import { requireBuild } from '../../support/built-bin.js'
import { serveBin } from '../../support/serve-bin.js'
import { textRows } from './open-test-postgres.js'

beforeAll(requireBuild)

test.each([
  ['nothing is set', '', [], '3.5', true],
  ['the flag says duckdb', '', ['--postgres-dialect', 'duckdb'], '3.5', false],
  ['config init has written the file', renderTemplate({ memoryBytes: 2 ** 33, cpuCount: 2 }), [], '3', false],
])('the dialect and the warning when %s', async (_, configuration, flags, quotient, isWarned) => {
  const folder = mkdtempSync(path.join(tmpdir(), 'hyperbyte-dialect-'))
  writeFileSync(path.join(folder, 'h.toml'), configuration)
  const server = await serveBin([
    '--config',
    path.join(folder, 'h.toml'),
    '--data-dir',
    path.join(folder, 'data'),
    '--postgres',
    '127.0.0.1:0',
    ...flags,
  ])
  onTestFinished(async () => {
    server.child.kill()
    await server.ended
    rmSync(folder, { recursive: true })
  })
  const [, port] = /postgresql:\/\/127\.0\.0\.1:(\d+)/.exec(server.log())!
  const client = new pg.Client({ host: '127.0.0.1', port: Number(port), user: 'ann', database: 'postgres' })
  await client.connect()
  expect(await textRows(client, 'SELECT 7 / 2').finally(() => client.end())).toEqual([[quotient]])
  expect(server.log().includes('postgres.dialect is not set')).toBe(isWarned)
})
