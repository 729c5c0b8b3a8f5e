import { serveSample } from '../../examples/sample-servers.js'
import type { Scene } from '../../examples/scene.js'

export default {
  setUp: (box) => box.file('/etc/hyperbyte/hyperbyte.toml', '[data]\nflush-age-max = "10m"\n'),
  steps: [{ at: 'debug status', before: serveSample }],
} satisfies Scene
