/** Shows the leader and how far the log of each node is. A single node answers with the document of a cluster of one. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { COMPARISON_EXITS, chosenNodes, nodeFlag, requireNode } from '../../cli/debug/node-flag.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { targetFlags } from '../../cli/open-target.ts'
import type { ClusterDocument, RaftEntryDocument } from '../../client/documents/cluster-documents.ts'
import { nameOfNode } from '../../client/documents/node-names.ts'

/** Indexes in the Raft log. What comes before the snapshot is only there as the state that it has made. */
const HEADING = ['NODE', 'NAME', '#LAST', '#COMMITTED', '#APPLIED', '#SNAPSHOT']

export default class DebugRaft extends BaseCommand {
  static override summary = 'Show leader, term and log positions'
  static override description = COMPARISON_EXITS
  static override seeAlso = ['cluster status', 'debug replication']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte',
  ]
  static override flags = {
    ...targetFlags,
    ...nodeFlag,
    log: Flags.integer({
      min: 1,
      helpValue: 'N',
      summary: 'List the last N entries of the Raft log.',
    }),
  }

  async run() {
    const { flags } = await this.parse(DebugRaft)
    return await withDebugSource(flags, async (source) => {
      const { cluster, log_sequence: sequence, log_flushed_sequence: flushed } = await source.ask('server')
      if (cluster !== null) {
        const { entries: log } =
          flags.log === undefined ? { entries: [] } : await source.ask('raft', { log: String(flags.log) })
        return this.#describe(cluster, log, flags)
      }
      requireNode(flags)
      this.log(`single node: no elections; the WAL is at record ${sequence}, flushed up to ${flushed}`)
      if (flags.log !== undefined) this.log('no Raft log: a single node applies changes of metadata immediately')
      return {
        schema: 'hyperbyte.debug.raft/1',
        term: null,
        leader: 0,
        nodes: [
          { id: 0, last_index: sequence, commit_index: sequence, applied_index: sequence, snapshot_index: flushed },
        ],
        elections_24h: 0,
        log: [],
      }
    })
  }

  #describe(
    { nodes: members, leader, term, views }: ClusterDocument,
    log: readonly RaftEntryDocument[],
    flags: { readonly node?: string },
  ) {
    const wanted = chosenNodes({ nodes: members }, flags).map(({ id }) => id)
    const nodes = views
      .filter(({ node }) => wanted.includes(node))
      .map(({ node, raft }) => ({
        id: node,
        last_index: String(raft.last_index),
        commit_index: String(raft.commit_index),
        applied_index: String(raft.applied_index),
        snapshot_index: String(raft.snapshot_index),
      }))
    const elections = Math.max(...views.map((view) => view.elections.length))
    const nameOf = (id: number) => nameOfNode(members, id)
    this.log(`leader ${leader === null ? 'none' : nameOf(leader)}, term ${term}; elections in 24 hours: ${elections}`)
    this.log(
      textColumns(
        HEADING,
        nodes.map(({ id, ...indexes }) => [String(id), nameOf(id), ...Object.values(indexes)]),
      ),
    )
    if (log.length > 0) {
      const rows = log.map(({ index, term, kind, text }) => [index, String(term), kind, text])
      this.log(`\n${textColumns(['#INDEX', '#TERM', 'CHANGE', '~OF'], rows)}`)
    }
    const silent = wanted.filter((id) => !nodes.some((node) => node.id === id))
    if (silent.length > 0) {
      this.log(`no response from ${silent.map((id) => `node ${nameOf(id)}`).join(', ')}`)
      process.exitCode = exitCode('mismatch')
    }
    return { schema: 'hyperbyte.debug.raft/1', term, leader: leader ?? 0, nodes, elections_24h: elections, log }
  }
}
