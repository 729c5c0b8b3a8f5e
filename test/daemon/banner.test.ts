import { expect, test } from 'vitest'
import { renderBanner } from '../../src/daemon/banner.js'

test('the banner suggests the database demo only on an empty server', () => {
  const facts = { version: '1', url: 'http://127.0.0.1:8086', dataDir: 'a', isDev: false, isAuthEnabled: false }
  expect(renderBanner({ hasDatabases: false, ...facts })).toContain('CREATE DATABASE demo')
  expect(renderBanner({ hasDatabases: true, ...facts })).not.toContain('demo')
})
