/** Compares two servers or data directories, and can copy missing rows to the second. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { describeCoverage } from '../../cli/cluster/describe-coverage.ts'
import { refuseConflict } from '../../cli/cluster/refuse-conflict.ts'
import { describeDifference } from '../../cli/cluster/render-cluster.ts'
import { readNodeId } from '../../cli/cluster/resolve-node.ts'
import { flagsOfSide } from '../../cli/debug/flags-of-side.ts'
import { tableFlags } from '../../cli/debug/table-flags.ts'
import { timeRangeFlags } from '../../cli/debug/time-range-flags.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { copyConsistencyFlag, type ServerFlagValues, serverFlags } from '../../cli/flags/connection-flags.ts'
import { withClient } from '../../cli/open-client.ts'
import { progressFlags } from '../../cli/progress/progress-reporter.ts'
import type { ClusterDiffDocument } from '../../client/documents/cluster-documents.ts'

/** All points are read. */
const DIGEST_MS_MAX = 3_600_000

export default class DebugDiff extends BaseCommand {
  static override summary = 'Compare two servers or data directories and list the differences'
  static override description =
    `Compares databases, policies, views, rollups, measurements and field types, then the number and a hash of the rows of each day of each measurement, then single rows. Each side is the address of a server, which may be an InfluxDB and may include a login (http://NAME:PASSWORD@HOST:8086), or the data directory of a stopped server. Reads everything once on both sides unless --since and --until limit it.

The command reads both sides in parts, with one query at a time on each. If a server aborts a query, the command retries it in two halves. If a server is busy, it retries later. The result does not depend on that.

--level file also lists the Parquet files that only one side has. Two databases may store the same rows in different files, because they flush and merge at different times. The command mentions such files but does not count them as a difference.

--fix treats the first side as correct. For days that differ, and for measurements that the second side lacks, it writes every row of the first side to the second, then compares again. It keeps rows that only the second side has, and creates no databases or policies.

EXIT CODES
  0 no difference, or --fix --yes has removed them all   1 a side failed   3 no difference, but the comparison is empty or incomplete
  4 a server is unreachable   5 not allowed   6 no such database, measurement or directory   7 one of --nodes is unreachable
  8 they differ   9 a data directory is in use   130 stopped by Ctrl-C`
  static override seeAlso = ['debug verify', 'backfill verify']
  static override examples = [
    '<%= config.bin %> <%= command.id %> http://old:8086 http://new:8086 --database telegraf --since -7d',
    '<%= config.bin %> <%= command.id %> http://db1:8086 /restored/hyperbyte --level row',
    '<%= config.bin %> <%= command.id %> http://db1:8086 http://db1:8086 --database telegraf --as telegraf_copy',
    '<%= config.bin %> <%= command.id %> /var/lib/hyperbyte /restored/hyperbyte --level file',
    '<%= config.bin %> <%= command.id %> http://db1:8086 --nodes 1,3',
    '<%= config.bin %> <%= command.id %> http://db1:8086 http://db2:8086 --rate 200000 --progress plain',
    '<%= config.bin %> <%= command.id %> http://db1:8086 http://db2:8086 --database telegraf --since -7d --fix --yes',
  ]
  static override args = {
    a: Args.string({ required: true, description: 'Address or data directory.' }),
    b: Args.string({ description: 'The second address or data directory; omit it with --nodes.' }),
  }
  static override flags = {
    profile: serverFlags.profile,
    username: serverFlags.username,
    password: serverFlags.password,
    'password-file': serverFlags['password-file'],
    'token-file': serverFlags['token-file'],
    timeout: serverFlags.timeout,
    'ca-file': serverFlags['ca-file'],
    insecure: serverFlags.insecure,
    ...copyConsistencyFlag,
    nodes: Flags.string({
      helpValue: 'NODE,NODE',
      summary:
        'Compare the nodes with these names or IDs in the cluster of the address, by digests, without sending rows.',
    }),
    database: Flags.string({
      char: 'd',
      aliases: ['db'],
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'NAME',
      summary: 'Only these databases.',
    }),
    as: Flags.string({ helpValue: 'NAME', summary: 'Name of the --database on the second side, if it differs.' }),
    'b-username': Flags.string({
      helpGroup: 'CONNECTION',
      helpValue: 'NAME',
      summary: 'User name on the second side [default: as on the first].',
    }),
    'b-password-file': Flags.string({
      helpGroup: 'CONNECTION',
      helpValue: 'FILE',
      summary: 'File with the password for the second side [default: as on the first].',
    }),
    measurement: tableFlags.measurement,
    level: Flags.option({ options: ['metadata', 'bucket', 'file', 'row'] as const })({
      default: 'bucket' as const,
      summary:
        'How closely to compare: names and types (metadata), each day (bucket), also files, or also the rows of days that differ.',
    }),
    ...timeRangeFlags,
    'include-expired': Flags.boolean({
      summary: 'Also report differences in points that are past the duration of their policy.',
    }),
    rows: Flags.integer({ default: 20, min: 1, helpValue: 'N', summary: 'List at most this many rows of a day.' }),
    rate: Flags.integer({ min: 1, helpValue: 'N', summary: 'Read at most this many rows per second from each side.' }),
    fix: Flags.boolean({
      summary: 'Show which rows of the first side would be written to the second; with --yes, do it.',
    }),
    yes: Flags.boolean({ char: 'y', dependsOn: ['fix'], summary: 'Do not ask for confirmation.' }),
    ...progressFlags,
  }

  async run() {
    const { flags, args } = await this.parse(DebugDiff)
    if (flags.nodes !== undefined) return await this.#diffNodes(args.a, flags.nodes, flags)
    const { b } = args
    if (b === undefined) throw new OperationError('name two servers or directories', { exit: 'usage' })
    const { runDiffCommand } = await import('../../cli/debug/run-diff-command.ts')
    const { exit, document } = await runDiffCommand({ a: args.a, b }, flags, (line) => this.log(line))
    if (exit !== 'ok') process.exitCode = exitCode(exit)
    return document
  }

  async #diffNodes(address: string, nodes: string, flags: ServerFlagValues) {
    const named = nodes.split(/, ?/)
    if (named.length < 2 || named.includes('')) {
      throw new OperationError('--nodes needs the names or IDs of at least two nodes, as in 1,3', { exit: 'usage' })
    }
    const asked = withClient(flagsOfSide(address, flags), async (client) => {
      const ids = await Array.fromAsync(named, (node) => readNodeId(client, node))
      return await client.getJson('/api/v1/cluster', { search: { diff: ids.join(',') }, timeoutMsMin: DIGEST_MS_MAX })
    })
    const document = (await asked.catch(refuseConflict)) as ClusterDiffDocument
    for (const difference of document.differences) this.log(describeDifference(difference))
    const isEqual = document.differences.length === 0
    const { lines, hasGaps } = describeCoverage([document.compared], isEqual ? 'the nodes have the same points' : null)
    for (const line of lines) this.log(line)
    if (!isEqual || hasGaps) process.exitCode = exitCode(isEqual ? 'partial' : 'mismatch')
    return document
  }
}
