/** Stands in for a running InfluxDB 2.x: it answers `/ping` and the routes of `influx backup` from a table of responses. */

import { createServer, type ServerResponse } from 'node:http'
import { onTestFinished } from 'vitest'
import { listen } from '../../../support/listen.js'

export const OPERATOR_TOKEN = 'the-token-of-the-operator-in-all-tests'

/** By the path below `/api/v2/backup/`. */
export type Responses = Record<string, Buffer | ((response: ServerResponse) => void)>

/** A test may change `responses` at any time. */
export async function mockVersion2(responses: Responses): Promise<{ url: string; responses: Responses }> {
  const server = createServer(({ url = '', headers }, response) => {
    response.setHeader('x-influxdb-version', 'v2.9.1')
    const refuse = (status: number, code: string, message: string) =>
      response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify({ code, message }))
    const name = url.replace('/api/v2/backup/', '')
    const found = responses[name]
    if (url === '/ping') response.writeHead(204).end()
    else if (headers.authorization !== `Bearer ${OPERATOR_TOKEN}`) refuse(401, 'unauthorized', 'unauthorized access')
    else if (typeof found === 'function') found(response)
    else if (found !== undefined) response.end(found)
    else if (name.startsWith('shards/')) refuse(404, 'not found', `shard ${name.slice('shards/'.length)} not found`)
    else refuse(404, 'not found', 'path not found')
  })
  onTestFinished(() => void server.close().closeAllConnections())
  return { url: await listen(server), responses }
}
