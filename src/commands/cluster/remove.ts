/** Takes a node out of a cluster. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { refuseConflict } from '../../cli/cluster/refuse-conflict.ts'
import { resolveNode } from '../../cli/cluster/resolve-node.ts'
import { confirmOnTerminal, yesFlag } from '../../cli/confirm-destruction.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { serverFlags } from '../../cli/flags/connection-flags.ts'
import { withClient } from '../../cli/open-client.ts'
import { formatSeconds } from '../../cli/progress/format-quantity.ts'
import type { ClusterDocument, ClusterNodeDocument } from '../../client/documents/cluster-documents.ts'
import { counted } from '../../client/text/format-number.ts'
import { shell } from '../../engine/client.ts'

/** The node that leaves waits for the others at most half of this. */
const REMOVE_MS_MAX = 60_000

export default class ClusterRemove extends BaseCommand {
  static override summary = 'Remove a node from a cluster'
  static override description =
    `The node rejects writes, waits until the others have its records, and leaves. It then responds with 503 until you stop it.
A removed node cannot rejoin with its data. --host can be any node. On a terminal, the command asks for confirmation.
More than half of the nodes must be up, even with --force. If too many are permanently lost, use hyperbyte cluster forget.

EXIT CODES
  0 removed   1 not confirmed   4 server unreachable   5 not an admin   6 no such node, or a single node
  7 the node is unreachable and --force is missing, or too few others would be left   10 no leader`
  static override aliases = ['cluster:drain']
  static override seeAlso = ['cluster status', 'cluster forget']
  static override examples = [
    '<%= config.bin %> <%= command.id %> db3',
    '<%= config.bin %> <%= command.id %> 3 --force',
  ]
  static override args = {
    node: Args.string({ required: true, description: 'Name or ID of the node, as shown by cluster status.' }),
  }
  static override flags = {
    ...serverFlags,
    force: Flags.boolean({ summary: 'Remove the node even if it is unreachable. Records that only it has are lost.' }),
    ...yesFlag,
  }

  async run() {
    const { flags, args } = await this.parse(ClusterRemove)
    return await withClient(flags, async (client) => {
      const before = (await client.getJson('/api/v1/cluster')) as ClusterDocument
      const node = findNode(before, resolveNode(before.nodes, args.node))
      const silence = silenceOf(node)
      if (silence !== null && !flags.force) {
        throw new OperationError(`node ${node.id} ${silence}: records that only it has would be lost`, {
          exit: 'conflict',
          hint: shell`start it again, or give them up: hyperbyte cluster remove ${node.id} --force`,
        })
      }
      const loss = silence === null ? '' : ', and give up records that only it has'
      await confirmOnTerminal(`remove node ${node.id} (${node.address ?? 'no address'}) permanently${loss}`, flags.yes)
      const search = { remove: String(node.id), ...(flags.force && { force: 'true' }) }
      const answer = client.postJson('/api/v1/cluster', { search, timeoutMsMin: REMOVE_MS_MAX })
      const after = (await answer.catch(refuseConflict)) as ClusterDocument
      const given = silence === null ? '' : `, which ${silence}; records that only it had are given up`
      this.log(`removed node ${node.id}${given}`)
      this.log(`${counted(after.nodes.length, 'node is', 'nodes are')} left, and a write needs ${after.write_needs}`)
      return {
        schema: 'hyperbyte.cluster.remove/1',
        node: node.id,
        forced: flags.force === true,
        nodes: after.nodes.map(({ id }) => id),
        write_needs: after.write_needs,
      }
    })
  }
}

function findNode({ nodes, removed }: ClusterDocument, id: number): ClusterNodeDocument {
  const node = nodes.find((one) => one.id === id)
  if (node !== undefined) return node
  throw new OperationError(removed.includes(id) ? `node ${id} was removed before` : `there is no node ${id}`, {
    exit: 'missing',
    hint: 'hyperbyte cluster status lists the nodes',
  })
}

/** Null for a node that can hand over its records. */
function silenceOf({ state, silent_s: silent }: ClusterNodeDocument): string | null {
  if (state !== 'away') return null
  return silent === null
    ? 'has not been seen since this server started'
    : `has been unreachable for ${formatSeconds(silent)}`
}
