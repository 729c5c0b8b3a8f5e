/** Requests to a server of version 2, in the few words that tests of buckets need. */

export const ALL_TIME = { start: '1970-01-01T00:00:00Z', stop: '2200-01-01T00:00:00Z' }

export type Version2Client = ReturnType<typeof version2Client>

export function version2Client(url: string, token: string, scheme = 'Token') {
  async function send(method: string, path: string, body?: object | string) {
    const response = await fetch(url + path, {
      method,
      headers: {
        authorization: `${scheme} ${token}`,
        ...(typeof body === 'object' && { 'content-type': 'application/json' }),
      },
      body: typeof body === 'object' ? JSON.stringify(body) : body,
    })
    const text = await response.text()
    const isJson = text !== '' && response.headers.get('content-type')?.includes('json')
    return { status: response.status, headers: response.headers, text, json: isJson ? JSON.parse(text) : null }
  }
  const query = (parameters: Record<string, string>) => `?${new URLSearchParams(parameters)}`
  const influxql = (q: string, db = '', rp = '') => send('POST', `/query${query({ db, rp, q, epoch: 'ns' })}`)
  return {
    send,
    influxql,
    create: (name: string, more = {}) => send('POST', '/api/v2/buckets', { name, ...more }),
    list: async (): Promise<{ name: string; id: string }[]> =>
      (await send('GET', '/api/v2/buckets?limit=1000')).json.buckets,
    map: (bucketID: string, database: string, retention_policy: string, isDefault = false) =>
      send('POST', '/api/v2/dbrps', { bucketID, database, retention_policy, default: isDefault }),
    write: async (bucket: string, lines: string) =>
      (await send('POST', `/api/v2/write${query({ bucket })}`, lines)).status,
    writeTo: async (db: string, rp: string, lines: string) =>
      (await send('POST', `/write${query({ db, rp })}`, lines)).status,
    remove: (bucket: string, body: object) => send('POST', `/api/v2/delete${query({ bucket })}`, body),
    /** The values of `v` by Flux, ascending; or the status. */
    async values(bucket: string): Promise<number[] | number> {
      const flux = `from(bucket: ${JSON.stringify(bucket)}) |> range(start: 0, stop: ${ALL_TIME.stop}) |> keep(columns: ["_value"])`
      const { status, text } = await send('POST', '/api/v2/query', { query: flux })
      return status === 200 ? ascending([...text.matchAll(/,(\d+)\r?\n/g)].map(([, value]) => Number(value))) : status
    },
    /** The values of `v` by InfluxQL, ascending; or the error. */
    async valuesAt(db: string, rp = '', from = 'm'): Promise<number[] | string> {
      const { json } = await influxql(`SELECT v FROM ${from}`, db, rp)
      const [result] = json.results ?? [json]
      return result.error ?? ascending((result.series?.[0].values ?? []).map(([, value]: number[]) => value))
    },
    /** The rows of a SHOW statement. */
    async show(text: string, db = ''): Promise<unknown[][]> {
      const [result] = (await influxql(text, db)).json.results
      if (result.error) throw new Error(result.error)
      return result.series?.flatMap(({ values = [] }) => values) ?? []
    },
  }
}

function ascending(values: number[]): number[] {
  return values.sort((a, b) => a - b)
}
