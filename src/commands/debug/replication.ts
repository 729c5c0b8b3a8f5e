/** Shows how far replicas are behind each other. A single node answers with the document of a cluster of one. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { formatBehind } from '../../cli/cluster/render-cluster.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { COMPARISON_EXITS, chosenNodes, nodeFlag, requireNode } from '../../cli/debug/node-flag.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { parseDurationFlag } from '../../cli/flags/parse-flags.ts'
import { targetFlags } from '../../cli/open-target.ts'
import type { ClusterDocument, ClusterNodeDocument } from '../../client/documents/cluster-documents.ts'
import { nameOfNode } from '../../client/documents/node-names.ts'

export default class DebugReplication extends BaseCommand {
  static override summary = 'Show the replication lag between nodes'
  static override description = COMPARISON_EXITS
  static override seeAlso = ['cluster status', 'debug raft']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --warn 5s --crit 30s',
  ]
  static override flags = {
    ...targetFlags,
    ...nodeFlag,
    warn: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 10_000,
      defaultHelp: async () => '10s',
      helpValue: 'DURATION',
      summary: 'Lag at which a replica counts as lagging.',
    }),
    crit: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 60_000,
      defaultHelp: async () => '60s',
      helpValue: 'DURATION',
      summary: 'Lag at which a replica counts as stalled.',
    }),
  }

  async run() {
    const { flags } = await this.parse(DebugReplication)
    return await withDebugSource(flags, async (source) => {
      const { cluster } = await source.ask('server')
      const limits = { warn_s: flags.warn / 1000, crit_s: flags.crit / 1000 }
      if (cluster === null) {
        requireNode(flags)
        this.log('single node: no replication')
        return { schema: 'hyperbyte.debug.replication/1', replicated: false, links: [], ...limits }
      }
      const links = linksOf(cluster, chosenNodes(cluster, flags), limits)
      const rows = links.map((link) => [
        nameOfNode(cluster.nodes, link.reader),
        nameOfNode(cluster.nodes, link.writer),
        link.state,
        link.records ?? '?',
        formatBehind({ behind_records: link.records, behind_s: link.seconds }),
      ])
      this.log(textColumns(['READER', 'WRITER', 'STATE', '#RECORDS BEHIND', '#BEHIND'], rows))
      if (links.some(({ state }) => state !== 'ok')) process.exitCode = exitCode('mismatch')
      return { schema: 'hyperbyte.debug.replication/1', replicated: true, links, ...limits }
    })
  }
}

interface Limits {
  readonly warn_s: number
  readonly crit_s: number
}

interface ReplicationLink {
  /** What `reader` has of the points that clients wrote to `writer`. */
  readonly reader: number
  readonly writer: number
  readonly state: 'ok' | 'lagging' | 'stalled' | 'unknown'
  readonly records: string | null
  readonly seconds: number | null
}

/** Every reader with every writer. A writer that does not answer is unknown to all. */
function linksOf(
  { nodes, views }: ClusterDocument,
  readers: readonly ClusterNodeDocument[],
  { warn_s, crit_s }: Limits,
): ReplicationLink[] {
  return readers.flatMap(({ id: reader }) =>
    nodes
      .filter(({ id }) => id !== reader)
      .map(({ id: writer }): ReplicationLink => {
        const view = views.find(({ node }) => node === writer)
        const link = view?.readers.find(({ node }) => node === reader)
        const { records = null, seconds = null } = link ?? {}
        const state =
          seconds === null ? 'unknown' : seconds >= crit_s ? 'stalled' : seconds >= warn_s ? 'lagging' : 'ok'
        return { reader, writer, state, records, seconds }
      }),
  )
}
