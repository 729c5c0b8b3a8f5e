/** Version 2 beside a live InfluxDB 2.9.1. With HYPERBYTE_CONFORMANCE=record, it writes the recordings that CI compares with. */

import { writeFileSync } from 'node:fs'
import { expect, onTestFinished } from 'vitest'
import { needs } from '../../support/needs.js'
import { startInfluxd2 } from '../influxd-2.js'
import { printRights, RECORDED_RIGHTS, readRecordedRights, tryRights } from './try-rights.js'

const IS_RECORDING = process.env['HYPERBYTE_CONFORMANCE'] === 'record'

needs('InfluxDB 2').test('the recorded rights are those of InfluxDB', async () => {
  const real = await startInfluxd2()
  onTestFinished(real.stop)
  const rights = await tryRights(real.url)
  if (IS_RECORDING) writeFileSync(RECORDED_RIGHTS, printRights(rights))
  expect(rights).toEqual(readRecordedRights())
})
