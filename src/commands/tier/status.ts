/** Shows which bytes are local and which are in the bucket. */

import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { renderTier } from '../../cli/tier/render-tier.ts'
import { readTierSample } from '../../client/sections/tier-section.ts'

export default class TierStatus extends BaseCommand {
  static override summary = 'Show local, waiting, cold and cached bytes by retention policy'
  static override description =
    `Waiting files are old enough for tiering, but have not moved to the bucket yet. The command sends no request to the bucket. In a cluster it shows the node that responds.

EXIT CODES
  0 done   1 tiering is off   4 server unreachable   5 not an admin   9 the data directory is in use`
  static override seeAlso = ['tier recall', 'debug manifest', 'doctor']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --host http://node2:8086 --json',
  ]
  static override flags = { ...targetFlags }

  async run() {
    const { flags } = await this.parse(TierStatus)
    const tier = await withDebugSource(flags, (source) => source.ask('tier'))
    this.log(renderTier(readTierSample(tier)))
    return { schema: 'hyperbyte.tier.status/1', ...tier }
  }
}
