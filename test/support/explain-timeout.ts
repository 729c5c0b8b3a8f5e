/** When a test times out, prints what its process waits for. A thread in state D waits for the disk, and not for our code. */

import { readdirSync, readFileSync } from 'node:fs'
import { beforeEach } from 'vitest'

const THREADS = '/proc/self/task'

beforeEach(({ signal, task }) => {
  signal.addEventListener('abort', () => {
    const requests = process.getActiveResourcesInfo().join(', ')
    console.error(`"${task.name}" was ended.\nActive: ${requests}\nThreads: ${describeThreads()}`)
  })
})

/** The name of each, its state, and where in the kernel it waits. */
function describeThreads(): string {
  try {
    const read = (id: string, name: string): string => readFileSync(`${THREADS}/${id}/${name}`, 'utf8')
    return readdirSync(THREADS)
      .map((id) => `${/\(.*\) \S/.exec(read(id, 'stat'))?.[0]} ${read(id, 'wchan')}`)
      .join(', ')
  } catch (error) {
    return `unknown (${(error as Error).message})`
  }
}
