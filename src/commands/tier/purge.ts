/** Removes the objects of a data directory that no longer exists. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import { ClientError } from '../../client/client-error.ts'
import { counted } from '../../client/text/format-number.ts'

export default class TierPurge extends BaseCommand {
  static override summary = 'Delete the objects of a removed node or a lost data directory from the S3 bucket'
  static override description =
    `Without OWNER the command lists the owners in the bucket. The server refuses its own ID, and an owner whose server has written a heartbeat in the last three hours. A server that is stopped writes none, so make sure that OWNER is permanently gone.

EXIT CODES
  0 done   1 tiering is off   2 not confirmed   4 server or bucket unreachable   5 not an admin   6 no such owner
  7 the owner is in use   9 the data directory is in use`
  static override seeAlso = ['tier status', 'cluster remove']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> 5f0c1e7a9b3d4c625f80a1d7c3e94b06 --yes',
  ]
  static override args = { owner: Args.string({ description: 'ID of the data directory.' }) }
  static override flags = {
    ...targetFlags,
    ...yesFlag,
    force: Flags.boolean({ summary: 'Also delete an owner with a recent heartbeat.' }),
  }

  async run() {
    const { flags, args } = await this.parse(TierPurge)
    const schema = 'hyperbyte.tier.purge/1'
    return await withDebugSource(flags, async (source) => {
      const { owners } = await source.ask('tier-owners')
      if (args.owner === undefined) {
        const rows = owners.map((each) => [
          each.owner,
          String(each.objects),
          formatBytes(each.bytes),
          each.own ? 'this server' : '',
        ])
        this.log(rows.length === 0 ? 'no owners' : textColumns(['OWNER', '#OBJECTS', '#SIZE', 'NOTES'], rows))
        return { schema, owners, purged: null }
      }
      const found = owners.find(({ owner }) => owner === args.owner)
      if (found === undefined) {
        throw new OperationError(`the bucket has no owner ${args.owner}`, {
          exit: 'missing',
          hint: 'hyperbyte tier purge lists them',
        })
      }
      if (found.own) {
        const hint = 'hyperbyte tier recall brings its files back, and the server then deletes their objects'
        throw new OperationError(`${found.owner} is the ID of ${source.name} itself`, { exit: 'conflict', hint })
      }
      await confirmDestruction(
        `delete ${counted(found.objects, 'object')} of ${found.owner}, ${formatBytes(found.bytes)}`,
        flags.yes,
      )
      const purged = await source
        .ask('tier-purge', { owner: found.owner, force: String(flags.force === true) })
        .catch(explainInUse)
      this.log(`deleted ${counted(purged.objects, 'object')}, ${formatBytes(purged.bytes)}`)
      return { schema, owners: owners.filter((each) => each !== found), purged }
    })
  }
}

function explainInUse(error: unknown): never {
  if (!(error instanceof ClientError) || error.status !== 409) throw error
  const hint = 'hyperbyte tier status shows the owner ID of each server'
  throw new OperationError(error.message, { exit: 'conflict', hint })
}
