import { serveSample } from '../../examples/sample-servers.js'
import type { Scene } from '../../examples/scene.js'

export default { needs: ['curl'], setUp: serveSample } satisfies Scene
