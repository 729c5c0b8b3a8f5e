/** Shows the nodes, their roles, and the databases with their policies. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import { membersOf } from '../../client/documents/cluster-documents.ts'
import type { DebugServer } from '../../client/documents/debug-documents.ts'
import { nameOfNode } from '../../client/documents/node-names.ts'
import { copySections, readSections, STORE_SECTIONS } from '../../client/sections/sections.ts'

export default class DebugTopology extends BaseCommand {
  static override summary = 'Show the nodes with their roles and databases'
  static override description = `EXIT CODES
  0 done   4 server unreachable   5 not an admin   9 the data directory is in use`
  static override seeAlso = ['debug status', 'debug manifest']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --format dot | dot -Tsvg',
  ]
  static override flags = {
    ...targetFlags,
    format: Flags.option({ options: ['tree', 'dot', 'json'] as const })({
      default: 'tree' as const,
      summary: 'Format of the output.',
    }),
  }

  async run() {
    const { flags } = await this.parse(DebugTopology)
    return await withDebugSource(flags, async (source) => {
      const server = await source.ask('server')
      const { databases } = server
      const nodes = nodesOf(server, source.name)
      const document = {
        schema: 'hyperbyte.debug.topology/1',
        cluster: server.cluster?.cluster ?? null,
        nodes: nodes.map((node) => ({ ...node, zone: null, databases })),
        ...copySections(server, STORE_SECTIONS),
      }
      const text = {
        tree: () => renderTree(server, nodes),
        dot: () => renderDot(server, nodes),
        json: () => JSON.stringify(document, null, 2),
      }
      this.log(text[flags.format]())
      return document
    })
  }
}

interface TopologyNode {
  readonly id: number
  readonly addr: string
  readonly role: string
  readonly state: string
  readonly version: string
}

function nodesOf({ cluster, version }: DebugServer, name: string): readonly TopologyNode[] {
  if (cluster === null) return [{ id: 0, addr: name, role: 'single', state: 'active', version }]
  return membersOf(cluster).map(({ id, address, role, state, version: its }) => {
    return { id, addr: address ?? '?', role, state, version: its ?? '?' }
  })
}

/** Every node has all databases. */
function renderTree(server: DebugServer, nodes: readonly TopologyNode[]): string {
  const { cluster, databases, version } = server
  const store = readSections(server, STORE_SECTIONS).at(0)
  const lines = databases.map(({ name: database, policies, files, bytes }, index) => {
    const branch = index === databases.length - 1 ? '└─' : '├─'
    const size = store ? `rows in ${store.title}` : `${files} files  ${formatBytes(bytes)}`
    return `${branch} ${database}  (${policies.join(', ')})  ${size}`
  })
  if (nodes[0]?.role === 'single') return [`node 0  ${nodes[0].addr}  single  ${version}`, ...lines].join('\n')
  const nameOf = (id: number) => nameOfNode(cluster?.nodes ?? [], id)
  const rows = nodes.map((node) => [String(node.id), nameOf(node.id), node.addr, node.role, node.state, node.version])
  const table = textColumns(['NODE', 'NAME', 'ADDRESS', 'ROLE', 'STATE', 'VERSION'], rows)
  return [table, '', 'databases, on every node', ...lines].join('\n')
}

function renderDot({ cluster, databases }: DebugServer, nodes: readonly TopologyNode[]): string {
  const lines = nodes.flatMap(({ id, addr }) => [
    `  node${id} [label=${JSON.stringify(`node ${nameOfNode(cluster?.nodes ?? [], id)}\n${addr}`)}];`,
    ...databases.map((database) => `  node${id} -> ${JSON.stringify(`database ${database.name}`)};`),
  ])
  return ['digraph hyperbyte {', ...lines, '}'].join('\n')
}
