/** Tasks in the metadata: Flux scripts that run on a schedule, and the progress that all nodes agree on. */

import { HyperbyteError } from '../domain/errors.js'
import { earlier } from '../domain/time-range.js'

/** From this level on, nodes know tasks. */
export const TASKS_LEVEL = 9

/** Each node applies these limits to an agreed change, so other values need a new level. */
const TASK_COUNT_MAX = 1000
const TASKS_CHARACTERS_MAX = 4 * 2 ** 20
const RUN_COUNT_MAX = 10

export interface Task {
  /** 16 hexadecimal digits. */
  readonly id: string
  readonly createdNs: bigint
  readonly definition: TaskDefinition
  readonly progress: TaskProgress
}

export interface TaskDefinition {
  readonly flux: string
  /** The name and the schedule are those of `option task` in the script. */
  readonly name: string
  readonly schedule: TaskSchedule
  readonly description: string
  readonly isActive: boolean
  /** Null: its text was set without a login, so it may do everything. */
  readonly owner: TaskOwner | null
  readonly updatedNs: bigint
}

/** It has one of the first three. The others are 0 or ''. */
export interface TaskSchedule {
  readonly everyNs: bigint
  readonly everyMonths: number
  readonly cron: string
  readonly offsetNs: bigint
}

export interface TaskOwner {
  readonly kind: 'user' | 'token'
  readonly name: string
  /** Tells the owner from a later one of the same name. */
  readonly mark: string
}

/** How far the schedule has come. */
export interface TaskPosition {
  /** Each scheduled time up to this one has had its run. */
  readonly completedNs: bigint
  /** Where the last catch-up began. A clock that jumps ahead causes one, and the task goes back there when the clock returns. */
  readonly catchUpFromNs: bigint | null
  readonly isCatchingUp: boolean
  readonly lastSuccessNs: bigint | null
}

export interface TaskProgress extends TaskPosition {
  /** Newest first. */
  readonly runs: readonly TaskRun[]
  /** The newest failed run whose time has not succeeded since. */
  readonly gap: TaskRun | null
  readonly okCount: number
  readonly failCount: number
}

export interface TaskRun {
  readonly id: string
  readonly scheduledNs: bigint
  readonly startedNs: bigint
  readonly finishedNs: bigint
  readonly error: string | null
}

export type TaskCommand = { readonly id: string } & (
  | { readonly kind: 'create-task'; readonly definition: TaskDefinition; readonly completedNs: bigint }
  | { readonly kind: 'change-task'; readonly change: Partial<TaskDefinition> & Pick<TaskDefinition, 'updatedNs'> }
  | { readonly kind: 'drop-task' }
  /** `position` is null for a run on demand, and for one that will be repeated. */
  | { readonly kind: 'run-task'; readonly run: TaskRun; readonly position: TaskPosition | null }
)

/** Throws `conflict` or `invalid`. A command for a task that is gone changes nothing. */
export function withTaskCommand(tasks: readonly Task[], command: TaskCommand): readonly Task[] {
  const after =
    command.kind === 'create-task'
      ? [...tasks, newTask(tasks, command)]
      : tasks.flatMap((task) => (task.id === command.id ? changed(task, command) : task))
  const length = after.reduce((sum, { definition: { flux, description } }) => sum + flux.length + description.length, 0)
  if (after.length > TASK_COUNT_MAX || length > TASKS_CHARACTERS_MAX)
    throw new HyperbyteError(
      'invalid',
      `there can be at most ${TASK_COUNT_MAX} tasks, and 4 MiB of them: delete unused ones`,
    )
  return after
}

function newTask(tasks: readonly Task[], { id, definition, completedNs }: TaskCommand & { kind: 'create-task' }): Task {
  if (tasks.some((task) => task.id === id)) throw new HyperbyteError('conflict', `task already exists: ${id}`)
  const position = { completedNs, catchUpFromNs: null, isCatchingUp: false, lastSuccessNs: null }
  return {
    id,
    createdNs: definition.updatedNs,
    definition,
    progress: { runs: [], gap: null, okCount: 0, failCount: 0, ...position },
  }
}

function changed(task: Task, command: Exclude<TaskCommand, { kind: 'create-task' }>): Task | [] {
  const { definition, progress } = task
  if (command.kind === 'drop-task') return []
  if (command.kind === 'change-task') {
    const completedNs = earlier(progress.completedNs, command.change.updatedNs)
    return { ...task, definition: { ...definition, ...command.change }, progress: { ...progress, completedNs } }
  }
  const { run, position } = command
  const outcome =
    run.error === null
      ? { okCount: progress.okCount + 1, gap: progress.gap?.scheduledNs === run.scheduledNs ? null : progress.gap }
      : { failCount: progress.failCount + 1, gap: position === null ? progress.gap : run }
  return {
    ...task,
    progress: { ...progress, ...position, ...outcome, runs: [run, ...progress.runs].slice(0, RUN_COUNT_MAX) },
  }
}
