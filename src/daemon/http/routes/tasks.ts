/** `/api/v2/tasks`, `tasks/ID`, `tasks/ID/runs` and `tasks/ID/runs/ID`, as InfluxDB 2.x has them. */

import { TASKS_PATH, type TaskAdmin, type TaskOrder } from '../../../client/documents/task-documents.js'
import type { Identity } from '../../auth/identity.js'
import { refuseMissing, taskAdminOf } from '../../tasks/task-admin.js'
import { taskContextOf } from '../../tasks/task-owner.js'
import type { Exchange } from '../exchange.js'
import { readJsonBody } from '../read-json-body.js'
import type { ServerContext } from '../server-context.js'
import { logChangeByRoute } from '../statement-log.js'
import { linkWith } from '../v2/paging.js'

export async function serveTasks(context: ServerContext, exchange: Exchange, identity: Identity): Promise<void> {
  const { engine, settings } = context
  const order = await readJsonBody(context, exchange)
  if (order === null) return
  if (!settings.isFluxEnabled) return exchange.error(403, 'tasks need Flux, which http.flux-enabled has turned off')
  const client = new AbortController()
  exchange.res.once('close', () => client.abort())
  const admin = taskAdminOf(engine, identity, taskContextOf(engine, settings.limits, client.signal), (text) =>
    logChangeByRoute(context, exchange, text),
  )
  const document = await answer(admin, exchange, order)
  if (document === null) exchange.noContent()
  else exchange.json(exchange.req.method === 'POST' ? 201 : 200, `${JSON.stringify(document)}\n`)
}

async function answer(
  admin: TaskAdmin,
  exchange: Exchange,
  order: TaskOrder & { scheduledFor?: string },
): Promise<object | null> {
  const parts = exchange.path.slice(TASKS_PATH.length).split('/').filter(Boolean)
  const [id, , runId] = parts
  const links = { self: exchange.path }
  switch ([exchange.req.method, ...parts.map((part, index) => (index % 2 === 0 ? 'ID' : part))].join(' ')) {
    case 'GET':
      return await listTasks(admin, exchange)
    case 'POST':
      return await admin.create(order)
    case 'GET ID':
      return (await admin.list()).find((task) => task.id === id) ?? refuseMissing()
    case 'PATCH ID':
      return await admin.change(id, order)
    case 'DELETE ID':
      return await admin.remove(id).then(() => null)
    case 'GET ID runs':
      return { links, runs: await admin.runs(id) }
    case 'POST ID runs':
      return await admin.run(id, order.scheduledFor)
    case 'GET ID runs ID':
      return (await admin.runs(id)).find((run) => run.id === runId) ?? refuseMissing('run')
    default:
      return refuseMissing('path')
  }
}

/** Without `limit`, it has all tasks. */
async function listTasks(admin: TaskAdmin, exchange: Exchange) {
  const [name, status, after, limit] = ['name', 'status', 'after', 'limit'].map((key) => exchange.param(key))
  const all = (await admin.list())
    .filter((task) => task.name === (name || task.name) && task.status === (status || task.status) && task.id > after)
    .sort((a, b) => (a.id < b.id ? -1 : 1))
  const tasks = all.slice(0, Number(limit) >= 1 ? Number(limit) : undefined)
  const next = tasks.length < all.length && { next: linkWith(exchange, { after: tasks.at(-1)!.id }) }
  return { links: { self: exchange.path, ...next }, tasks }
}
