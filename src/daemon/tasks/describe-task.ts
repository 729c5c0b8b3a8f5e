/** Turns tasks and their runs into the documents of `/api/v2/tasks`. */

import type { RunDocument, TaskDocument } from '../../client/documents/task-documents.js'
import {
  formatDuration,
  formatTime,
  ORGANIZATION_ID,
  type Task,
  type TaskDefinition,
  type TaskRun,
} from '../../engine/index.js'

export function describeTask({ id, createdNs, definition, progress }: Task): TaskDocument {
  const { flux, description, isActive, owner, updatedNs } = definition
  const [last] = progress.runs
  return {
    id,
    orgID: ORGANIZATION_ID,
    ...describeOption(definition),
    description,
    status: isActive ? 'active' : 'inactive',
    flux,
    owner: owner && { kind: owner.kind, name: owner.name },
    latestCompleted: formatTime(progress.completedNs),
    ...(last && { lastRunStatus: statusOf(last) }),
    ...(last?.error && { lastRunError: last.error }),
    createdAt: formatTime(createdNs),
    updatedAt: formatTime(updatedNs),
    labels: [],
  }
}

export function describeOption({
  name,
  schedule,
}: Pick<TaskDefinition, 'name' | 'schedule'>): Pick<TaskDocument, 'name' | 'every' | 'cron' | 'offset'> {
  const { everyNs, everyMonths, cron, offsetNs } = schedule
  return {
    name,
    ...(cron === '' ? { every: everyMonths > 0 ? `${everyMonths}mo` : formatDuration(everyNs) } : { cron }),
    ...(offsetNs > 0n && { offset: formatDuration(offsetNs) }),
  }
}

export function describeRun(taskID: string, run: TaskRun): RunDocument {
  const { id, error } = run
  const [scheduledFor, startedAt, finishedAt] = [run.scheduledNs, run.startedNs, run.finishedNs].map((ns) =>
    formatTime(ns),
  )
  const log = error === null ? [] : [{ runID: id, time: finishedAt, message: error }]
  return { id, taskID, status: statusOf(run), scheduledFor, startedAt, finishedAt, log }
}

function statusOf({ error }: TaskRun): RunDocument['status'] {
  return error === null ? 'success' : 'failed'
}
