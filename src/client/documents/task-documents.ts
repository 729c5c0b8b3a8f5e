/** The JSON of `/api/v2/tasks`, with the keys of InfluxDB 2.x. `owner` is our own. Times are RFC 3339. */

export const TASKS_PATH = '/api/v2/tasks'

export interface TaskOrder {
  readonly flux?: string | undefined
  readonly status?: 'active' | 'inactive' | undefined
  readonly description?: string | undefined
  /** Only an admin may give these three, and only for a new task. */
  readonly id?: string
  readonly owner?: { readonly kind: 'user' | 'token'; readonly name: string } | null
  readonly latestCompleted?: string
}

export interface TaskDocument extends TaskOrder {
  readonly id: string
  readonly orgID: string
  readonly name: string
  readonly flux: string
  readonly status: 'active' | 'inactive'
  readonly every?: string
  readonly cron?: string
  readonly offset?: string
  readonly latestCompleted: string
  readonly lastRunStatus?: RunDocument['status']
  readonly lastRunError?: string
  readonly createdAt: string
  readonly updatedAt: string
  readonly labels: readonly never[]
}

export interface RunDocument {
  readonly id: string
  readonly taskID: string
  readonly status: 'success' | 'failed'
  readonly scheduledFor: string
  readonly startedAt: string
  readonly finishedAt: string
  /** The error of a failed run. */
  readonly log: readonly { readonly runID: string; readonly time: string; readonly message: string }[]
}

/** The tasks of a server or a data directory that the client may see. */
export interface TaskAdmin {
  list(): Promise<readonly TaskDocument[]>
  create(order: TaskOrder): Promise<TaskDocument>
  change(id: string, order: TaskOrder): Promise<TaskDocument>
  remove(id: string): Promise<void>
  runs(id: string): Promise<readonly RunDocument[]>
  /** Resolves when the run has ended. */
  run(id: string, scheduledFor?: string): Promise<RunDocument>
}
