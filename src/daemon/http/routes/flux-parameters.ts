/** Reads the body of `/api/v2/query`: a bare script as `application/vnd.flux`, and JSON with any other type. */

import { ALL_TIME, HyperbyteError } from '../../../engine/index.js'

export interface FluxParameters {
  readonly text: string
  readonly extern: unknown
  readonly scriptNowNs: bigint | undefined
  readonly dialect: { readonly header: boolean; readonly delimiter: string; readonly annotations: readonly string[] }
}

const ANNOTATIONS = ['datatype', 'group', 'default']
const RFC_3339 = /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d+))?(Z|[+-]\d\d:\d\d)$/

/** Throws `invalid`. Clients send null for what they leave out. */
export function readFluxParameters(contentType: string | undefined, body: Uint8Array): FluxParameters {
  const text = new TextDecoder().decode(body)
  const isScript = contentType?.toLowerCase().startsWith('application/vnd.flux')
  const { query, type, now, extern, dialect, params } = isScript ? Object({ query: text }) : parseBody(text)
  if (typeof query !== 'string' || query.trim() === '') refuse('the request has no script in "query"')
  if ((type || 'flux') !== 'flux') refuse('this route runs Flux; send InfluxQL to /query')
  if (Object.keys(params ?? {}).length > 0)
    refuse('"params" is a feature of InfluxDB Cloud; send the values in "extern", or in the script')
  return { text: query, extern: extern ?? undefined, scriptNowNs: parseNow(now), dialect: readDialect(Object(dialect)) }
}

function parseBody(text: string): Record<string, unknown> {
  try {
    return Object(JSON.parse(text))
  } catch {
    refuse('failed to decode request body: it is no JSON; send a bare script with Content-Type: application/vnd.flux')
  }
}

function parseNow(now: unknown): bigint | undefined {
  // Clients in Go send its zero time for none.
  if (now === undefined || now === null || now === '0001-01-01T00:00:00Z') return undefined
  const [, seconds, fraction = '', zone] = (typeof now === 'string' && RFC_3339.exec(now)) || []
  const ms = Date.parse(`${seconds}${zone}`)
  const timeNs = Number.isNaN(ms) ? null : BigInt(ms) * 1_000_000n + BigInt(fraction.padEnd(9, '0').slice(0, 9))
  if (timeNs === null || timeNs < ALL_TIME.startNs || timeNs >= ALL_TIME.endNs)
    refuse('"now" must be a time like 2025-01-01T00:00:00Z')
  return timeNs
}

function readDialect(dialect: Record<string, unknown>): FluxParameters['dialect'] {
  const [header, delimiter, annotations] = [
    dialect['header'] ?? true,
    dialect['delimiter'] || ',',
    dialect['annotations'] ?? [],
  ]
  if (typeof header !== 'boolean') refuse('invalid dialect header: it must be true or false')
  if (typeof delimiter !== 'string' || !/^[^"\r\n]$/u.test(delimiter))
    refuse('invalid dialect delimiter: it must be one character')
  if (!Array.isArray(annotations) || annotations.some((name) => !ANNOTATIONS.includes(name)))
    refuse(`unknown dialect annotation type: use ${ANNOTATIONS.join(', ')}`)
  return { header, delimiter, annotations: [...new Set<string>(annotations)] }
}

function refuse(text: string): never {
  throw new HyperbyteError('invalid', text)
}
