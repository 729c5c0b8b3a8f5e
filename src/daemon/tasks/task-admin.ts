/** Lists, changes and starts the tasks of an engine for one client. Only admins see the tasks of others. Orders are unchecked JSON. */

import type { TaskAdmin, TaskOrder } from '../../client/documents/task-documents.js'
import {
  type Engine,
  earlier,
  HyperbyteError,
  type Task,
  type TaskContext,
  type TaskDefinition,
} from '../../engine/index.js'
import type { Identity } from '../auth/identity.js'
import { may } from '../auth/may.js'
import { parseRfc3339 } from '../http/parse-rfc3339.js'
import { describeOption, describeRun, describeTask } from './describe-task.js'
import { findLogin, isOwner, ownerOf } from './task-owner.js'

const DESCRIPTION_CHARACTERS_MAX = 10_000

/** `beforeChange` gets the text for the log of changes. */
export function taskAdminOf(
  engine: Engine,
  identity: Identity,
  context: TaskContext,
  beforeChange: (text: string) => void = () => {},
): TaskAdmin {
  const { catalog, tasks } = engine
  const isAdmin = may(identity, 'admin')
  const visible = (): Task[] =>
    (catalog.meta.tasks ?? []).filter(({ definition }) => isAdmin || isOwner(identity, definition.owner))
  const find = (id: string): Task => visible().find((task) => task.id === id) ?? refuseMissing()
  const chooseOwner = ({ owner }: TaskOrder): Identity =>
    owner
      ? (findLogin(owner, catalog.meta) ?? refuse(`its owner, the ${owner.kind} ${owner.name}, does not exist`))
      : identity
  return {
    list: async () => visible().map(describeTask),
    async create(order) {
      if (!isAdmin && ![...catalog.meta.databases.keys()].some((name) => may(identity, 'write', name, catalog.meta)))
        throw new HyperbyteError('forbidden', 'creating a task needs the privilege WRITE, or the scope write')
      if (identity.kind === 'token' && identity.token.isWithoutTasks)
        throw new HyperbyteError(
          'forbidden',
          'this token has no permission for tasks: use one from hyperbyte token create',
        )
      const given = isAdmin ? order : {}
      const id = given.id ?? tasks.newId()
      if (typeof id !== 'string' || !/^[\da-f]{16}$/.test(id)) refuse('"id" must have 16 hexadecimal digits')
      const defined = await tasks.define(scriptOf(order))
      const { nowNs } = tasks
      const definition = {
        description: '',
        isActive: true,
        owner: ownerOf(chooseOwner(given)),
        updatedNs: nowNs,
        ...defined,
        ...settingsOf(order),
      }
      const completedNs = earlier(nowNs, parseRfc3339(given.latestCompleted, 'latestCompleted') ?? nowNs)
      beforeChange(`create task ${id} (${defined.name})`)
      await engine.applyMeta({ kind: 'create-task', id, definition, completedNs })
      return describeTask(find(id))
    },
    async change(id, order) {
      const { definition } = find(id)
      const defined = order.flux == null ? null : { owner: ownerOf(identity), ...(await tasks.define(scriptOf(order))) }
      checkOption(order, [definition, defined ?? definition])
      const change = { updatedNs: tasks.nowNs, ...defined, ...settingsOf(order) }
      beforeChange(`change task ${id} (${definition.name})`)
      await engine.applyMeta({ kind: 'change-task', id, change })
      return describeTask(find(id))
    },
    async remove(id) {
      beforeChange(`delete task ${id} (${find(id).definition.name})`)
      await engine.applyMeta({ kind: 'drop-task', id })
    },
    runs: async (id) => find(id).progress.runs.map((run) => describeRun(id, run)),
    async run(id, scheduledFor) {
      const task = find(id)
      const scheduledNs = parseRfc3339(scheduledFor, 'scheduledFor') ?? tasks.nowNs
      beforeChange(`run task ${id} (${task.definition.name})`)
      return describeRun(id, await tasks.runNow(task, scheduledNs, context))
    },
  }
}

function scriptOf({ flux }: TaskOrder): string {
  return typeof flux === 'string' ? flux : refuse('a task needs its script as the string "flux"')
}

function settingsOf({ status, description }: TaskOrder): Partial<TaskDefinition> {
  if (status && status !== 'active' && status !== 'inactive') refuse('"status" must be active or inactive')
  if (description != null && (typeof description !== 'string' || description.length > DESCRIPTION_CHARACTERS_MAX))
    refuse(`"description" must be a string of at most ${DESCRIPTION_CHARACTERS_MAX} characters`)
  return { ...(status && { isActive: status === 'active' }), ...(description != null && { description }) }
}

/** Clients send back what they have read. InfluxDB would write another value into the script, but here a script stays as it was given. */
function checkOption(order: TaskOrder, known: readonly Pick<TaskDefinition, 'name' | 'schedule'>[]): void {
  for (const key of ['name', 'every', 'cron', 'offset'] as const) {
    const value: unknown = Reflect.get(order, key)
    if (value && !known.some((each) => (describeOption(each)[key] ?? '0s') === value))
      refuse(`to change "${key}", send the script as "flux", with the new value in its option task`)
  }
}

export function refuseMissing(what = 'task'): never {
  throw new HyperbyteError('database-not-found', `${what} not found`)
}

function refuse(text: string): never {
  throw new HyperbyteError('invalid', text)
}
