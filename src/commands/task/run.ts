/** Runs a task once, outside its schedule. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { parseTimeFlag } from '../../cli/flags/parse-time-flag.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { runEntry, taskArgs, withTask } from '../../cli/with-tasks.ts'
import { formatTime } from '../../engine/client.ts'

export default class TaskRun extends BaseCommand {
  static override summary = 'Run a task once, and wait for it'
  static override description =
    `The server refuses a run for a past time if the points that the script reads may have expired.

EXIT CODES
  0 done   1 the run has failed   4 server unreachable   5 not allowed   6 no such task`
  static override seeAlso = ['task show', 'task list']
  static override examples = [
    '<%= config.bin %> <%= command.id %> hourly',
    '<%= config.bin %> <%= command.id %> hourly --at 2025-01-01T12:00:00Z',
  ]
  static override args = taskArgs
  static override flags = {
    at: Flags.custom<bigint>({ parse: parseTimeFlag, helpValue: 'TIME' })({
      summary: 'The value of now() in the script [default: now].',
    }),
    ...targetFlags,
  }

  async run() {
    const { flags, args } = await this.parse(TaskRun)
    const at = flags.at === undefined ? undefined : formatTime(flags.at)
    const { error, ...run } = runEntry(await withTask(flags, args.task, ({ id }, admin) => admin.run(id, at)))
    if (error !== null) throw new OperationError(`the run has failed: ${error}`, { exit: 'failed' })
    this.log(`ran task ${args.task} for ${run.scheduled}`)
    return { schema: 'hyperbyte.task.run/1', ...run }
  }
}
