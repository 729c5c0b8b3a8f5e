/** Lets new points use the shards that were appended to ClickHouse's cluster. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { refuseConflict } from '../../cli/cluster/refuse-conflict.ts'
import { confirmDestruction, yesFlag } from '../../cli/confirm-destruction.ts'
import { serverFlags } from '../../cli/flags/connection-flags.ts'
import { withClient } from '../../cli/open-client.ts'
import { toCamelNames, toSnakeNames } from '../../client/documents/read-json.ts'
import type { AddedShards } from '../../engine/index.ts'

const ANSWER_MS_MAX = 300_000
const HINT = 'hyperbyte cluster add-shards --help lists the steps'

export default class ClusterAddShards extends BaseCommand {
  static override summary = 'Spread new points over more ClickHouse shards'
  static override description =
    `No data moves. A day or week that already has points keeps its shards, and all others use the new ones too. You cannot remove a shard later.

First start the new servers with the extended remote_servers. Then add them to clickhouse.url, and restart every node in turn. Then extend remote_servers on the old servers, and run this command. If it is interrupted, run it again.

EXIT CODES
  0 done, or no shard is new   1 the rows are not in ClickHouse   2 not confirmed   4 server unreachable   5 not an admin
  7 an earlier step is missing`
  static override seeAlso = ['debug status', 'doctor', 'backup']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --dry-run',
    '<%= config.bin %> <%= command.id %> --yes',
  ]
  static override flags = {
    ...serverFlags,
    ...yesFlag,
    'dry-run': Flags.boolean({ default: false, summary: 'Check the servers and show the result, but change nothing.' }),
  }

  async run() {
    const { flags } = await this.parse(ClusterAddShards)
    const isDryRun = flags['dry-run']
    return await withClient(flags, async (client) => {
      const ask = async (isPlan: boolean) => {
        const options = { search: { dry_run: String(isPlan) }, timeoutMsMin: ANSWER_MS_MAX }
        return toCamelNames(
          await client.postJson('/api/v1/clickhouse/shards', options).catch((error) => refuseConflict(error, HINT)),
        ) as AddedShards
      }
      const plan = await ask(true)
      const question = `grow ClickHouse from ${plan.shardsBefore} to ${plan.shardsAfter} shards permanently`
      if (!isDryRun && plan.servers.length > 0) await confirmDestruction(question, flags.yes)
      const outcome = isDryRun ? plan : await ask(false)
      for (const line of describe(outcome, isDryRun)) this.log(line)
      return { schema: 'hyperbyte.cluster.add-shards/1', dry_run: isDryRun, ...toSnakeNames(outcome) }
    })
  }
}

function describe({ shardsAfter, servers, policies }: AddedShards, isDryRun: boolean): string[] {
  if (servers.length === 0)
    return [
      `no shard is new: this node sees ${shardsAfter} in ClickHouse, and uses them`,
      'to add one, first put its server into clickhouse.url, and restart each node',
    ]
  return [
    ...servers.map(({ shard, url }) => `${isDryRun ? 'would add' : 'added'} shard ${shard}: ${url}`),
    ...policies.map(({ database, retentionPolicy, allShardsFrom }) => {
      const name = [database, retentionPolicy].map((each) => JSON.stringify(each)).join('.')
      return `${name} ${isDryRun ? 'would use' : 'uses'} ${shardsAfter} shards from ${allShardsFrom ?? 'now'} on`
    }),
  ]
}
