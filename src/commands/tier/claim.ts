/** Makes a copied data directory the owner of its objects. */

import { BaseCommand } from '../../cli/base-command.ts'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { targetFlags } from '../../cli/open-target.ts'

export default class TierClaim extends BaseCommand {
  static override summary = 'Make a copied data directory the owner of its folder in the S3 bucket'
  static override description =
    `Only one data directory may upload and delete in its folder of the bucket. A copy, such as a disk snapshot, only reads there. Claim the folder only when the original is permanently gone, because the new owner deletes objects that the original may still need.

EXIT CODES
  0 done, or it is the owner already   1 tiering is off   2 not confirmed   4 server or bucket unreachable   5 not an admin
  9 the data directory is in use`
  static override seeAlso = ['tier status', 'restore']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --yes',
  ]
  static override flags = { ...targetFlags, ...yesFlag }

  async run() {
    const { flags } = await this.parse(TierClaim)
    return await withDebugSource(flags, async (source) => {
      const { location } = await source.ask('tier')
      await confirmDestruction(`take the folder of ${source.name} in ${location} from any other copy`, flags.yes)
      const tier = await source.ask('tier-claim')
      this.log(tier.owner === null ? 'nothing is in the bucket yet' : `${source.name} owns ${location}/${tier.owner}`)
      return { schema: 'hyperbyte.tier.status/1', ...tier }
    })
  }
}
