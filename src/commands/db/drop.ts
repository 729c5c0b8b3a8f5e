/** Drops a database with all its data. */

import { Args } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.js'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.js'
import { OperationError } from '../../cli/failure/operation-error.js'
import { targetFlags, withTarget } from '../../cli/open-target.js'
import { listDatabases, listMeasurements } from '../../client/list-schema.js'
import { runStatement } from '../../client/run-statement.js'
import type { Target } from '../../client/target.js'
import { quoteName } from '../../engine/client.js'

export default class DbDrop extends BaseCommand {
  static override summary = 'Drop a database and all its data'
  static override description = `Shows how much would be lost. Asks for confirmation, unless you pass --yes.

EXIT CODES
  0 dropped   2 not confirmed   4 server unreachable   5 not allowed   6 no such database
  10 the cluster has no leader`
  static override examples = [
    '<%= config.bin %> <%= command.id %> old',
    '<%= config.bin %> <%= command.id %> old --yes',
  ]
  static override args = { name: Args.string({ required: true, description: 'Name of the database.' }) }
  static override flags = { ...targetFlags, ...yesFlag }

  async run() {
    const { flags, args } = await this.parse(DbDrop)
    return await withTarget(flags, async (target) => {
      const measurementCount = await countMeasurements(target, args.name)
      await confirmDestruction(`drop database ${args.name} with ${measurementCount} measurements`, flags.yes)
      await runStatement(target, `DROP DATABASE ${quoteName(args.name)}`)
      this.log(`dropped database ${args.name} with ${measurementCount} measurements`)
      return { schema: 'hyperbyte.db.drop/1', name: args.name, measurements: measurementCount }
    })
  }
}

/** Fails for a database that does not exist. InfluxQL would accept the drop, and the user would not see a wrong name. */
async function countMeasurements(target: Target, database: string): Promise<number> {
  const names = await listDatabases(target)
  if (!names.includes(database)) throw new OperationError(`database not found: ${database}`, { exit: 'missing' })
  return (await listMeasurements(target, database)).length
}
