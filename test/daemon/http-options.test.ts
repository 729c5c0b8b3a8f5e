import { expect, onTestFinished, test } from 'vitest'
import { readConfig } from '../../src/config/read-config.js'
import { toHttpSettings } from '../../src/daemon/http-options.js'
import { openTestServer } from './http/open-test-server.js'

test('the server keeps idle connections for http.idle-timeout', async () => {
  const { values } = readConfig({ flags: new Map([['http.idle-timeout', '620s']]), configFile: null, profile: null })
  const { server } = await openTestServer({ ...toHttpSettings(values, false), bindPort: 0 })
  onTestFinished(() => server.close())
  expect((await fetch(`${server.url}/ping`)).headers.get('keep-alive')).toBe('timeout=620')
})
