/**
 * `/health`, in InfluxDB's form: "fail" while writes are refused, and while stored rows are lost or unreadable. Only
 * the first case has status 503, for clients that look at the status, such as load balancers: a server that misses a
 * file still takes writes and answers for everything else. `/health/ready` and `/ready`, for load balancers: 503 while a listener is not
 * bound, writes are refused, or a node of a cluster is far behind the others. All three fail while ClickHouse is not usable.
 */

import type { Engine } from '../../../engine/index.js'
import { countDamages } from '../../debug/make-damage.js'
import type { Exchange } from '../exchange.js'
import type { ServerContext } from '../server-context.js'
import { INFLUXDB_VERSION } from '../versions.js'

interface Check {
  readonly name: string
  readonly status: 'fail'
  readonly message: string
}

export function serveHealth(context: ServerContext, exchange: Exchange): void {
  const isDiskWritable = !context.engine.observe.stats().isReadOnly
  const refusal = context.settings.cluster?.refusalOf('writes') ?? null
  const checks = failedChecks(context.engine, isDiskWritable, refusal)
  const body = {
    checks,
    message: checks.length === 0 ? 'ready for queries and writes' : checks.map(({ message }) => message).join('; '),
    name: 'influxdb',
    status: checks.length === 0 ? 'pass' : 'fail',
    version: INFLUXDB_VERSION,
  }
  exchange.json(
    isDiskWritable && refusal === null && clickhouseFaultOf(context.engine) === null ? 200 : 503,
    JSON.stringify(body),
  )
}

/** `refusal`: why the cluster does not want this node to be asked. */
function failedChecks(engine: Engine, isWritable: boolean, refusal: string | null): Check[] {
  const { damages, observe } = engine
  const checks: Check[] = []
  const fault = clickhouseFaultOf(engine)
  if (fault !== null) checks.push({ name: 'clickhouse', status: 'fail', message: fault })
  if (refusal !== null) checks.push({ name: 'cluster', status: 'fail', message: refusal })
  if (!isWritable) {
    const message = `ready for queries; writes are refused until the disk recovers: ${observe.writeRefusal()}`
    checks.push({ name: 'writes', status: 'fail', message })
  }
  const found = damages.list()
  if (found.length > 0) {
    const message = `${countDamages(found)}; see hyperbyte debug damage`
    checks.push({ name: 'stored-data', status: 'fail', message })
  }
  return checks
}

/** These routes are public, so the text has no addresses. */
function clickhouseFaultOf({ clickhouse }: Engine): string | null {
  return clickhouse?.status.fault
    ? 'writes and queries fail, because ClickHouse is not usable; see hyperbyte debug status'
    : null
}

/** With `?queries`, a server is ready when it answers queries, even if it refuses writes. */
export function serveReady({ engine, settings, unbound }: ServerContext, exchange: Exchange): void {
  const use = exchange.params.has('queries') ? 'queries' : 'writes'
  const isRefused = use === 'writes' && engine.observe.stats().isReadOnly
  const text = `writes are refused until the disk recovers: ${engine.observe.writeRefusal()}`
  const [listener] = unbound
  const reason = listener ?? settings.cluster?.refusalOf(use) ?? clickhouseFaultOf(engine) ?? (isRefused ? text : null)
  const isReady = reason === null
  const body = { status: isReady ? 'ready' : 'not ready', ...(reason === null ? {} : { reason }) }
  exchange.json(isReady ? 200 : 503, `${JSON.stringify(body)}\n`)
}
