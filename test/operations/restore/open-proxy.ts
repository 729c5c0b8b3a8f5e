/** A proxy through which a test acts between the requests of a restore. */

import { once } from 'node:events'
import { createServer, request } from 'node:http'
import type { AddressInfo } from 'node:net'
import { buffer } from 'node:stream/consumers'
import { onTestFinished } from 'vitest'

/** `before` gets the method, path and body of each request. If it returns a status, the server does not get the request. */
export async function openProxy(upstream: string) {
  const proxy = { url: '', before: async (_request: string): Promise<number | undefined> => undefined }
  const server = createServer(async (req, res) => {
    const { method, headers, url } = req
    const body = await buffer(req)
    const status = await proxy.before(`${method} ${url} ${body}`)
    if (status !== undefined) return void res.writeHead(status).end()
    request(upstream + url, { method, headers }, (answer) =>
      answer.pipe(res.writeHead(answer.statusCode!, answer.headers)),
    ).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => void server.close())
  proxy.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  return proxy
}
