/** Chooses the tasks that can run here. InfluxDB also stores each check and notification rule as a task. */

import { loadFlux } from '../../../engine/index.js'
import type { CarriedTask } from '../../metadata/carry-tasks.js'
import type { LeftBehind } from './left-behind.js'
import type { Catalog } from './read-catalog.js'
import type { Logins } from './translate-logins.js'

export async function translateTasks(
  stored: Catalog['tasks'],
  { owners }: Logins,
  left: LeftBehind,
): Promise<CarriedTask[]> {
  const tasks: CarriedTask[] = []
  for (const { id, name, type, flux, description, ownerID, latestCompleted, ...rest } of stored) {
    const status = rest.status === 'inactive' ? 'inactive' : 'active'
    if (type !== '' && type !== 'system') {
      if (status === 'active') left.lose('active checks and notification rules would stop', name)
      continue
    }
    const owner = owners.get(ownerID)
    const faults = (await loadFlux()).checkScript(flux).map(({ message }) => message)
    if (owner !== undefined && faults.length === 0) {
      tasks.push({
        id,
        name,
        flux,
        description,
        status,
        owner: { kind: 'user', name: owner.name },
        ...(latestCompleted && { latestCompleted }),
      })
      continue
    }
    const reason = `${name} (${faults.join('; ') || 'its owner stays behind'})`
    if (status === 'active') left.lose('active tasks would stop', reason)
    else left.note('inactive tasks stay behind', reason)
  }
  return tasks
}
