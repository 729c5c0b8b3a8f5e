/** Uploads the files that are due, without waiting for the server's next round. */

import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { progressFlags } from '../../cli/progress/progress-reporter.ts'
import { renderTier, showTransfer } from '../../cli/tier/render-tier.ts'
import { readTierSample } from '../../client/sections/tier-section.ts'

export default class TierMove extends BaseCommand {
  static override summary = 'Move the files that are old enough for tiering to the S3 bucket now'
  static override description =
    `A server does this in the background, where a small file first waits ten minutes for a merge. The command also uploads the catalog, and prints the status.

EXIT CODES
  0 done   1 tiering is off, or another data directory owns the folder in the bucket   4 server or bucket unreachable   5 not an admin
  9 the data directory is in use`
  static override seeAlso = ['tier status', 'tier recall']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte',
  ]
  static override flags = { ...targetFlags, ...progressFlags }

  async run() {
    const { flags } = await this.parse(TierMove)
    const tier = await withDebugSource(flags, (source) =>
      showTransfer(source, flags, 'upload', () => source.ask('tier-move')),
    )
    this.log(renderTier(readTierSample(tier)))
    return { schema: 'hyperbyte.tier.status/1', ...tier }
  }
}
