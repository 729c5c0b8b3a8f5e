/** `/api/v1/influxdb-version`: GET shows the version that the server stands in for, and `POST {"version":2}` opts in to version 2. */

import { HyperbyteError } from '../../../engine/index.js'
import { versionAdminOf } from '../../version-admin.js'
import type { Exchange } from '../exchange.js'
import { readJsonBody } from '../read-json-body.js'
import type { ServerContext } from '../server-context.js'

export async function serveInfluxdbVersion(context: ServerContext, exchange: Exchange): Promise<void> {
  const body = await readJsonBody(context, exchange)
  if (body === null) return
  const admin = versionAdminOf(context.engine, context.authenticator.isOpenByDefault)
  const { version, organization = '' } = body
  const isChange = exchange.req.method === 'POST'
  if (isChange && (version !== 2 || typeof organization !== 'string'))
    throw new HyperbyteError('invalid', 'the body must be {"version":2}, perhaps with "organization":"NAME"')
  const document = isChange ? await admin.becomeVersion2(String(organization)) : await admin.read()
  exchange.json(200, `${JSON.stringify(document)}\n`)
}
