/** Pauses or resumes a task, or replaces its script. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.js'
import { targetFlags } from '../../cli/open-target.js'
import { readScript, taskArgs, withTask } from '../../cli/with-tasks.js'
import { maskFor } from '../../client/text/mask-controls.js'

export default class TaskUpdate extends BaseCommand {
  static override summary = 'Pause, resume or change a task'
  static override description =
    `A task that becomes active catches up on the runs that it has missed. With a new script, you become its owner.

EXIT CODES
  0 changed   1 the script is invalid   4 server unreachable   5 not allowed   6 no such task`
  static override examples = [
    '<%= config.bin %> <%= command.id %> hourly --status active',
    '<%= config.bin %> <%= command.id %> hourly --file hourly.flux',
  ]
  static override args = taskArgs
  static override flags = {
    status: Flags.option({ options: ['active', 'inactive'] as const })({
      atLeastOne: ['status', 'file'],
      summary: 'Whether the task runs on its schedule.',
    }),
    file: Flags.string({ helpValue: 'FILE', summary: 'File with the new script; "-" is stdin.' }),
    ...targetFlags,
  }

  async run() {
    const { flags, args } = await this.parse(TaskUpdate)
    const order = { status: flags.status, flux: flags.file === undefined ? undefined : await readScript(flags.file) }
    const { id, name, status } = await withTask(flags, args.task, (task, admin) => admin.change(task.id, order))
    this.log(maskFor(process.stdout, `changed task ${name}, which is ${status}`))
    return { schema: 'hyperbyte.task.update/1', id, name, status }
  }
}
