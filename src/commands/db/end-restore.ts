/** Declares that the restore of a database has ended, although it has not finished. */

import { Args } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.ts'
import { targetFlags, withTarget } from '../../cli/open-target.ts'
import { listPolicies } from '../../client/list-schema.ts'

export default class DbEndRestore extends BaseCommand {
  static override summary = 'Allow queries on a database whose restore has not finished'
  static override description =
    `A database refuses queries during a restore, and also after that restore was interrupted. This command allows queries again, although points may be missing.
To get all points, run the restore again with --resume instead.

EXIT CODES
  0 done   2 not confirmed   4 server unreachable   5 not an admin   6 no such database`
  static override seeAlso = ['restore', 'debug status']
  static override examples = [
    '<%= config.bin %> <%= command.id %> telegraf',
    '<%= config.bin %> <%= command.id %> telegraf --data-dir ./restored --yes',
  ]
  static override args = { name: Args.string({ required: true, description: 'Name of the database.' }) }
  static override flags = { ...targetFlags, ...yesFlag }

  async run() {
    const { flags, args } = await this.parse(DbEndRestore)
    const { TargetDatabases } = await import('../../operations/restore/target-databases.ts')
    return await withTarget(flags, async (target) => {
      // It fails for a database that does not exist.
      await listPolicies(target, args.name)
      await confirmDestruction(`use database ${args.name} although it may lack points`, flags.yes)
      await new TargetDatabases(target).markRestoring(args.name, false)
      this.log(`database ${args.name} answers queries`)
      return { schema: 'hyperbyte.db.end-restore/1', name: args.name }
    })
  }
}
