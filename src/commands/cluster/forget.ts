/** Makes a single node of a stopped member of a cluster. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { checkDataDirectory } from '../../cli/check-data-directory.ts'

export default class ClusterForget extends BaseCommand {
  static override summary = 'Turn a stopped cluster node into a single server'
  static override description =
    `Use this to go back to a single server, or when half of the nodes or more are permanently lost. The node keeps all its data.
Start it without --cluster afterwards.

EXIT CODES
  0 done   6 no data directory   7 not a node of a cluster   9 the data directory is in use   11 disk full`
  static override seeAlso = ['cluster remove', 'backup', 'serve']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte',
    '<%= config.bin %> <%= command.id %> --data-dir n1 --json',
  ]
  static override flags = {
    'data-dir': Flags.string({
      required: true,
      helpGroup: 'CONNECTION',
      helpValue: 'DIR',
      summary: 'Data directory of the node; its server must be stopped.',
    }),
  }

  async run() {
    const { flags } = await this.parse(ClusterForget)
    const dataDir = flags['data-dir']
    await checkDataDirectory(dataDir)
    const { leaveCluster } = await import('../../engine/index.ts')
    await leaveCluster(dataDir)
    this.log(`${dataDir} is now the data directory of a single server; start it without --cluster`)
    return { schema: 'hyperbyte.cluster.forget/1', data_dir: dataDir }
  }
}
