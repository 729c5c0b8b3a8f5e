import { gunzipSync } from 'node:zlib'
import { expect, test } from 'vitest'
import { runHere } from '../../../support/run-here.js'
import { folderWith } from '../../influx-files/make-influx-files.js'
import { backupOf } from '../../influx-files/version2/make-version2.js'
import { mockVersion2, OPERATOR_TOKEN } from './mock-version2.js'

test('a backfill plans, copies and verifies a running 2.x', async () => {
  const files = (await backupOf('s')) as Record<string, Buffer>
  const head = '--b\r\nContent-Disposition: attachment; name="kv"\r\n\r\n'
  const { url } = await mockVersion2({
    metadata: Buffer.concat([Buffer.from(head), gunzipSync(files['s.bolt.gz']), Buffer.from('\r\n--b--\r\n')]),
    'shards/1': gunzipSync(files['s.1.tar.gz']),
  })
  const options = { cwd: folderWith({}), environment: { HYPERBYTE_SOURCE_TOKEN: OPERATOR_TOKEN } }
  for (const line of [`plan --source ${url}`, `run --source ${url} --data-dir copy --users`, 'run', 'verify']) {
    const { exit, stdout, stderr } = await runHere(['backfill', ...line.split(' ')], options)
    expect(exit, stdout + stderr).toBe(0)
  }
})
