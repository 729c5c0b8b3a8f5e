/** The errors of `/api/v2`. Clients of InfluxDB 2.x read `code` and `message`, and those of 1.8 read `error`. */

const CODES: Readonly<Record<number, string>> = {
  401: 'unauthorized',
  403: 'forbidden',
  404: 'not found',
  405: 'method not allowed',
  409: 'conflict',
  413: 'request too large',
  429: 'too many requests',
  503: 'unavailable',
}

export function encodeV2Error(status: number, message: string): { contentType: string; body: string } {
  const code = CODES[status] ?? (status < 500 ? 'invalid' : 'internal error')
  return { contentType: 'application/json', body: `${JSON.stringify({ error: message, code, message })}\n` }
}
