import { serveSample } from '../../examples/sample-servers.js'
import type { Scene } from '../../examples/scene.js'

export default { varying: [/"elapsed_s": [\d.]+/], setUp: serveSample } satisfies Scene
