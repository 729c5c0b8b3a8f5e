/**
 * `/api/v1/cluster`: the nodes of the cluster as this one sees them, and what each says of itself. 404 on a single node.
 * `POST ?remove=3` takes a node out, with `&force=true` also one that is away. `POST ?repair=true` compares all nodes, with `&node=3`
 * that one, and corrects them; with `&from=1` that one is right. `GET ?diff=1,3` only lists where these nodes differ.
 */

import { NO_CLUSTER } from '../../../client/documents/cluster-documents.ts'
import { measureSections, STORE_SECTIONS } from '../../../client/sections/sections.ts'
import type { Exchange } from '../exchange.ts'
import type { ClusterControl } from '../http-settings.ts'
import type { ServerContext } from '../server-context.ts'

export async function serveCluster({ engine, settings, activity }: ServerContext, exchange: Exchange): Promise<void> {
  const { cluster } = settings
  if (cluster === undefined) return exchange.error(404, NO_CLUSTER)
  const store = measureSections(engine, STORE_SECTIONS).at(0)
  if (store && (exchange.param('repair') === 'true' || exchange.param('diff') !== '')) {
    return exchange.error(400, `the nodes have no rows to compare or repair: all rows are in ${store.title}`)
  }
  if (exchange.req.method === 'POST' && exchange.param('repair') === 'true') return await repair(cluster, exchange)
  if (exchange.req.method === 'POST') {
    const node = Number(exchange.param('remove'))
    if (!Number.isInteger(node) || node < 1) return exchange.error(400, 'remove must be a node ID')
    await cluster.remove(node, exchange.param('force') === 'true')
    activity.events.add('info', 'cluster', `node ${node} was removed`)
  }
  if (exchange.param('diff') !== '') return await diff(cluster, exchange)
  if (cluster.view === null) return exchange.error(503, cluster.refusalOf('queries') ?? 'node is joining')
  exchange.json(200, `${JSON.stringify(await cluster.view.document())}\n`)
}

async function diff(cluster: ClusterControl, exchange: Exchange): Promise<void> {
  const nodes = exchange.param('diff').split(',').map(Number)
  if (nodes.length < 2 || !nodes.every(Number.isInteger)) {
    return exchange.error(400, 'diff must have at least two comma-separated node IDs')
  }
  await answer(exchange, async () => ({ schema: 'hyperbyte.cluster.diff/1', ...(await cluster.diff(nodes)) }))
}

async function repair(cluster: ClusterControl, exchange: Exchange): Promise<void> {
  const [node, from] = ['node', 'from'].map((name) =>
    exchange.param(name) === '' ? null : Number(exchange.param(name)),
  )
  for (const number of [node, from]) {
    if (number !== null && !(Number.isInteger(number) && number > 0)) {
      return exchange.error(400, 'node and from must be node IDs')
    }
  }
  if (from !== null && (node === null || node === from))
    return exchange.error(400, 'with the parameter from, the parameter node must name a different node')
  await answer(exchange, async () => ({
    schema: 'hyperbyte.cluster.repair/1',
    nodes: await cluster.repair(node, from),
  }))
}

async function answer(exchange: Exchange, work: () => Promise<unknown>): Promise<void> {
  exchange.json(200, `${JSON.stringify(await work())}\n`)
}
