/** Pauses or resumes a task, replaces its script, or adopts it. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { readScript, taskArgs, withTask } from '../../cli/with-tasks.ts'
import { maskFor } from '../../client/text/mask-controls.ts'

export default class TaskUpdate extends BaseCommand {
  static override summary = 'Pause, resume, change or adopt a task'
  static override description =
    `A task that becomes active catches up on the runs that it has missed, unless it follows InfluxDB 2.x. A new script does not change the owner, and runs with only the privileges that both you and the owner have.

EXIT CODES
  0 changed   1 the script is invalid   4 server unreachable   5 not allowed   6 no such task`
  static override seeAlso = ['task show', 'task delete']
  static override examples = [
    '<%= config.bin %> <%= command.id %> hourly --status active',
    '<%= config.bin %> <%= command.id %> hourly --file hourly.flux',
  ]
  static override args = taskArgs
  static override flags = {
    status: Flags.option({ options: ['active', 'inactive'] as const })({
      atLeastOne: ['status', 'file', 'adopt'],
      summary: 'Whether the task runs on its schedule.',
    }),
    file: Flags.string({ helpValue: 'FILE', summary: 'File with the new script; "-" is stdin.' }),
    adopt: Flags.boolean({
      summary: 'Become its owner, so that it runs with your privileges. Read the script first. Needs an admin.',
    }),
    ...targetFlags,
  }

  async run() {
    const { flags, args } = await this.parse(TaskUpdate)
    const flux = flags.file === undefined ? undefined : await readScript(flags.file)
    const request = { status: flags.status, flux, adopt: flags.adopt }
    const { id, name, status } = await withTask(flags, args.task, (task, admin) => admin.change(task.id, request))
    this.log(maskFor(process.stdout, `changed task ${name}, which is ${status}`))
    return { schema: 'hyperbyte.task.update/1', id, name, status }
  }
}
