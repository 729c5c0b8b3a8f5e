/**
 * Rewrites two forms of a request head that InfluxDB accepts and Node's parser rejects: bytes outside ASCII in the target,
 * and lines that end with a bare LF. The head is the request line and the headers, here as a byte string. Nothing here
 * reads a length, so the strict parser alone decides where the request ends.
 */

export const HEAD_END = /\n\r?\n/

/** A longer head is not normalised. */
export const HEAD_BYTES_MAX = 64 * 1024

/** Matches from the start of a request to the first byte of either form. */
const BEFORE_FAULT = /^[\r\n]*[A-Z]+ [!-~]+(?:(?=[\x80-\xff])| HTTP\/1\.[01](?:\r\n[^\r\n]+)*(?:\r\n)?(?=\n))/

/** Whether `bytes` begin with a request that the parser has rejected for one of the forms. It stops at or after the byte. */
export function isNormalisable(bytes: string, parsedCount: number): boolean {
  const offset = BEFORE_FAULT.exec(bytes)?.[0].length
  return offset === parsedCount || offset === parsedCount - 1
}

/**
 * Returns `bytes` unchanged if the head is incomplete or too long. The new head ends the connection: a proxy may have read
 * the old one differently, and must not be able to smuggle in a second request.
 */
export function normaliseHead(bytes: string): string {
  const end = HEAD_END.exec(bytes)
  if (end === null || end.index > HEAD_BYTES_MAX) return bytes
  const [requestLine, ...headers] = bytes
    .slice(0, end.index + 1)
    .split(/\r?\n/)
    .slice(0, -1)
  return [
    escapeRawBytes(requestLine),
    ...headers.filter((header) => !/^(?:proxy-)?connection:/i.test(header)),
    'Connection: close',
    '',
    bytes.slice(end.index + end[0].length),
  ].join('\r\n')
}

/** Percent-encodes the bytes outside ASCII of a byte string. */
function escapeRawBytes(bytes: string): string {
  return bytes.replace(/[\x80-\xff]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`)
}
