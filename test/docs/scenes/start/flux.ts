import { serveSample } from '../../examples/sample-servers.js'
import type { Scene } from '../../examples/scene.js'

const PANELS = {
  CPU: 'from(bucket: v.defaultBucket) |> range(start: v.timeRangeStart, stop: v.timeRangeStop)',
  Owners: 'import "sql"\nsql.from(driverName: "postgres", dataSourceName: "", query: "SELECT * FROM owners")',
}

export default {
  async setUp(box) {
    await serveSample(box)
    await box.file('busy.flux', box.block('flux'))
    const panels = Object.entries(PANELS).map(([title, query]) => ({ title, targets: [{ refId: 'A', query }] }))
    await box.run('mkdir dashboards')
    await box.file('dashboards/hosts.json', JSON.stringify({ panels }))
  },
  steps: [{ at: 'flux check', exit: 8 }],
} satisfies Scene
