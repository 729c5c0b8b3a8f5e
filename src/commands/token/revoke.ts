/** Removes a stored token. */

import { Args } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { log } from '../../cli/log/command-log.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { withTokens } from '../../cli/with-tokens.ts'
import { maskFor } from '../../client/text/mask-controls.ts'
import { shell } from '../../engine/client.ts'

export default class TokenRevoke extends BaseCommand {
  static override summary = 'Revoke a token'
  static override description =
    `The server refuses the token from its next request on. In a cluster, the command waits for all nodes, and names those that do not confirm.

It also names the tasks of the token. They stop, unless the token has the scope admin and a user: then they keep running as that user.

EXIT CODES
  0 revoked   4 server unreachable   5 not an admin   6 no such token`
  static override seeAlso = ['token list', 'token create']
  static override examples = [
    '<%= config.bin %> <%= command.id %> porch',
    '<%= config.bin %> <%= command.id %> porch --data-dir ./restored',
  ]
  static override args = { name: Args.string({ required: true, description: 'Name of the token.' }) }
  static override flags = targetFlags

  async run() {
    const { flags, args } = await this.parse(TokenRevoke)
    const revoked = await withTokens(flags, (admin) => admin.revoke(args.name))
    this.log(`revoked token ${args.name}`)
    for (const { id, name, goes_on_as: user } of revoked.tasks) {
      if (user !== null) this.log(maskFor(process.stdout, `task ${name} keeps running as the user ${user}`))
      else
        log.problem(
          maskFor(
            process.stderr,
            `warning: task ${name} stops until you run ${shell`hyperbyte task update ${id}`} --adopt`,
          ),
        )
    }
    if (revoked.moved_to) log.problem(`warning: this server has moved; revoke the token on ${revoked.moved_to} too`)
    for (const node of revoked.unconfirmed_nodes) {
      log.problem(`warning: node ${node} has not confirmed; if it is cut off, it accepts the token for up to 5 s more`)
    }
    return { schema: 'hyperbyte.token.revoke/1', name: args.name, ...revoked }
  }
}
