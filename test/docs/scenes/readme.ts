import { expect } from 'vitest'
import { expectSample, serveInfluxSample } from '../examples/sample-servers.js'
import type { Scene } from '../examples/scene.js'

export default {
  needs: ['curl', 'influxd'],
  async setUp(box) {
    box.route('trial:8086', await box.translate('127.0.0.1:8086'))
    await box.run('hyperbyte serve')
    await serveInfluxSample(box, 'old:8086')
  },
  steps: [
    { at: 'q=SELECT', after: (_, output) => expect(output).toContain('"a",42.5]') },
    { at: '--from-influxdb', before: (box) => Promise.all([box.stop('influxd -config'), box.stop('serve')]) },
  ],
  check: expectSample,
} satisfies Scene
