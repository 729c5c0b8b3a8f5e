/** Compares the points of the nodes of a cluster, and corrects those that are wrong. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { describeCoverage } from '../../cli/cluster/describe-coverage.ts'
import { refuseConflict } from '../../cli/cluster/refuse-conflict.ts'
import { describeDifference } from '../../cli/cluster/render-cluster.ts'
import { readNodeId } from '../../cli/cluster/resolve-node.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { serverFlags } from '../../cli/flags/connection-flags.ts'
import { withClient } from '../../cli/open-client.ts'
import type { RepairOutcome } from '../../client/documents/cluster-documents.ts'

/** All points may be read. */
const REPAIR_MS_MAX = 3_600_000

interface RepairDocument {
  readonly schema: 'hyperbyte.cluster.repair/1'
  readonly nodes: readonly RepairOutcome[]
}

export default class ClusterRepair extends BaseCommand {
  static override summary = 'Compare the data of all nodes, and repair those that differ'
  static override description =
    `Nodes do this automatically every ten minutes (cluster.compare-interval), for files that no longer change. This command does it now,
and also compares new points, which takes about 0.4 s per million. A node that differs from the majority copies the majority's data.
If no majority agrees, as with two nodes, choose the correct node with --node and --from. Replaced files stay in DATA_DIR/replaced
for a week.

Each node first verifies its files, and waits up to 15 s for the replacement of damaged ones. Days that are changing, for example
right after a write or a DELETE, are skipped and counted. Run the command again later to compare them.

EXIT CODES
  0 the nodes agree on all compared days   3 a checksum is missing, shard groups remain, or every day was skipped
  4 server unreachable   5 not an admin   6 a single node   7 a node is unreachable   8 nodes still differ`
  static override seeAlso = ['cluster status', 'debug diff']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --node 2 --from 1',
  ]
  static override flags = {
    ...serverFlags,
    node: Flags.string({ helpValue: 'NAME|ID', summary: 'Repair only this node.' }),
    from: Flags.string({
      helpValue: 'NAME|ID',
      summary: "Copy this node's data, regardless of the majority.",
      dependsOn: ['node'],
    }),
  }

  async run() {
    const { flags } = await this.parse(ClusterRepair)
    return await withClient(flags, async (client) => {
      const search = {
        repair: 'true',
        ...(flags.node !== undefined && { node: String(await readNodeId(client, flags.node)) }),
        ...(flags.from !== undefined && { from: String(await readNodeId(client, flags.from)) }),
      }
      const answer = client.postJson('/api/v1/cluster', { search, timeoutMsMin: REPAIR_MS_MAX })
      const document = (await answer.catch(refuseConflict)) as RepairDocument
      for (const { node, repaired } of document.nodes) {
        for (const difference of repaired)
          this.log(`node ${node} was wrong, and is corrected: ${describeDifference(difference)}`)
      }
      const undecided = new Set(document.nodes.flatMap((outcome) => outcome.undecided.map(describeDifference)))
      for (const text of undecided) this.log(`nodes differ: ${text}`)
      const isEqual = undecided.size === 0 && document.nodes.every(({ repaired }) => repaired.length === 0)
      const verdict = flags.node === undefined ? 'all nodes have the same points' : `node ${flags.node} needs no repair`
      const { lines, hasGaps } = describeCoverage(
        document.nodes.flatMap(({ compared }) => compared ?? []),
        isEqual ? verdict : null,
      )
      for (const line of lines) this.log(line)
      if (undecided.size > 0) {
        this.log('choose the correct node: hyperbyte cluster repair --node WRONG --from RIGHT')
        process.exitCode = exitCode('mismatch')
      } else if (hasGaps) process.exitCode = exitCode('partial')
      return document
    })
  }
}
