/** Opens the tasks of a server or of a data directory. */

import { type RunDocument, TASKS_PATH, type TaskAdmin, type TaskDocument } from './documents/task-documents.js'
import type { HttpClient } from './http-client.js'
import type { Target } from './target.js'

/** The server ends a run after a quarter of an hour. */
const RUN_MS_MAX = 16 * 60_000

export async function tasksOf(target: Target): Promise<TaskAdmin> {
  if (target.openTasks !== undefined) return await target.openTasks()
  const ask = <T>(method: Parameters<HttpClient['askApi']>[0], path: string, body?: object, timeoutMsMin = 0) =>
    (target as HttpClient).askApi(method, TASKS_PATH + path, timeoutMsMin, body && JSON.stringify(body)) as Promise<T>
  return {
    list: async () => (await ask<{ tasks: TaskDocument[] }>('GET', '')).tasks,
    create: (order) => ask('POST', '', order),
    change: (id, order) => ask('PATCH', `/${id}`, order),
    remove: (id) => ask('DELETE', `/${id}`),
    runs: async (id) => (await ask<{ runs: RunDocument[] }>('GET', `/${id}/runs`)).runs,
    run: (id, scheduledFor) => ask('POST', `/${id}/runs`, { scheduledFor }, RUN_MS_MAX),
  }
}
