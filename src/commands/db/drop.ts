/** Drops a database with all its data. */

import { Args } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { targetFlags, withTarget } from '../../cli/open-target.ts'
import { listDatabases, listMeasurements } from '../../client/list-schema.ts'
import { runStatement } from '../../client/run-statement.ts'
import type { Target } from '../../client/target.ts'
import { counted } from '../../client/text/format-number.ts'
import { tokensOf } from '../../client/tokens-of.ts'
import { quoteName } from '../../engine/client.ts'
import { isRefused } from '../../operations/retry.ts'

export default class DbDrop extends BaseCommand {
  static override summary = 'Drop a database and all its data'
  static override description = `Shows how much would be lost. Asks for confirmation, unless you pass --yes.
Tokens lose their permission to read the database or delete from it. They get it back if you restore the database.

EXIT CODES
  0 dropped   2 not confirmed   4 server unreachable   5 not allowed   6 no such database
  10 the cluster has no leader`
  static override seeAlso = ['db list', 'backup']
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
      const tokenCount = await countTokens(target, args.name)
      const what = `database ${args.name} with ${counted(measurementCount, 'measurement')}`
      const suspension = (verb: string) =>
        tokenCount === 0 ? '' : `, and ${verb} the scopes of ${counted(tokenCount, 'token')} on it`
      await confirmDestruction(`drop ${what}${suspension('suspend')}`, flags.yes)
      await runStatement(target, `DROP DATABASE ${quoteName(args.name)}`)
      this.log(`dropped ${what}${suspension('suspended')}`)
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

/** InfluxDB has no list of tokens. */
async function countTokens(target: Target, database: string): Promise<number> {
  const listed = await tokensOf(target)
    .list()
    .catch((error) => (isRefused(error) ? null : Promise.reject(error)))
  const ending = ['read', 'tag_read', 'write'].map((kind) => `${kind}:${database}`)
  return listed?.tokens.filter(({ scopes }) => scopes.some((scope) => ending.includes(scope))).length ?? 0
}
