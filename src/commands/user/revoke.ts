/** Takes a right from a user. */

import { Args } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.js'
import { changeRight, grantFlags } from '../../cli/flags/grant-flags.js'
import { targetFlags } from '../../cli/open-target.js'

export default class UserRevoke extends BaseCommand {
  static override summary = 'Revoke a privilege from a user'
  static override description = `EXIT CODES
  0 revoked   2 no database named   4 server unreachable   5 not allowed   6 no such user or database
  10 the cluster has no leader`
  static override examples = [
    '<%= config.bin %> <%= command.id %> grafana --database telegraf --privilege read',
    '<%= config.bin %> <%= command.id %> ada --admin',
  ]
  static override args = { name: Args.string({ required: true, description: 'Name of the user.' }) }
  static override flags = { ...targetFlags, ...grantFlags }

  async run() {
    const { flags, args } = await this.parse(UserRevoke)
    const { statement, ...right } = await changeRight('REVOKE', args.name, flags)
    this.log(`revoked: ${statement}`)
    return { schema: 'hyperbyte.user.revoke/1', ...right }
  }
}
