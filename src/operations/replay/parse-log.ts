/**
 * Parses the log of InfluxDB 1.x. Two kinds of lines matter, after any prefix of journald, syslog or Docker:
 *
 *   [httpd] ADDRESS - USER [TIME] "POST /query?db=d HTTP/1.1 {'q': '…'}" 200 57 "REFERRER" "AGENT" ID MICROSECONDS
 *   ts=… lvl=info msg="Executing query" service=query query="…"           (or the same in JSON)
 *
 * InfluxDB escapes nothing in an access line, so the form of a POST can span lines. No entry has a request's login.
 */

export interface LoggedRequest {
  readonly kind: 'request'
  readonly address: string
  readonly agent: string
  readonly path: string
  readonly status: number
  /** This parameter and the next three are '' if the line does not have them. */
  readonly text: string
  readonly database: string
  readonly retentionPolicy: string
  readonly paramsJson: string
}

export type LogEntry =
  | LoggedRequest
  | { readonly kind: 'executed'; readonly text: string }
  /** A line that is cut off, or too long. */
  | { readonly kind: 'broken' }

/** Twice the longest URL that InfluxDB accepts. */
const LINE_BYTES_MAX = 2 * 2 ** 20
const BROKEN: LogEntry = { kind: 'broken' }
const ACCESS_MARK = '[httpd] '
const REQUEST = / \[\d\d\/\w{3}\/[\d:]{13} [-+]\d{4}\] "[A-Z]+ ([^\s?]+)(?:\?(\S*))? HTTP\/[\d.]+/
const RESPONSE = /" (\d{3}) [\d-]+ "[^"]*" "(.{0,1000})" \S+ \d+\s*$/
const EXECUTED = /msg="Executing query"|"msg":"Executing query"|\tExecuting query\t/

export class LogParser {
  lineCount = 0
  readonly #onEntry: (entry: LogEntry) => void
  #rest: Buffer = Buffer.alloc(0)
  /** The parts so far of a line that Docker has split. */
  #dockerText = ''
  /** An access line whose form goes on in the next line. */
  #open: { text: string; readonly prefixLength: number } | null = null

  constructor(onEntry: (entry: LogEntry) => void) {
    this.#onEntry = onEntry
  }

  push(piece: Buffer): void {
    let start = 0
    for (let end = piece.indexOf(10); end !== -1; end = piece.indexOf(10, start)) {
      this.#append(piece.subarray(start, end))
      this.#endLine()
      start = end + 1
    }
    this.#append(piece.subarray(start))
  }

  /** Ends a file. Another one may follow. */
  finish(): void {
    if (this.#rest.length > 0) this.#endLine()
    if (this.#dockerText !== '') this.#parseLine(this.#dockerText)
    this.#dockerText = ''
    this.#dropOpen()
  }

  #append(bytes: Buffer): void {
    if (this.#rest.length === 0) this.#rest = bytes
    else if (this.#rest.length <= LINE_BYTES_MAX) this.#rest = Buffer.concat([this.#rest, bytes])
  }

  #endLine(): void {
    this.lineCount++
    const line = this.#rest.length > LINE_BYTES_MAX ? null : this.#rest.toString()
    this.#rest = this.#rest.subarray(0, 0)
    if (line === null) this.#onEntry(BROKEN)
    else if (line.startsWith('{"log":')) this.#addDockerPart(stringAfter(line, /"log":/) ?? '\n')
    else this.#parseLine((line.startsWith('{') && stringAfter(line, /"MESSAGE" ?: ?/)) || line)
  }

  #addDockerPart(part: string): void {
    this.#dockerText += part
    if (!part.endsWith('\n') && this.#dockerText.length <= LINE_BYTES_MAX) return
    this.#parseLine(this.#dockerText.trimEnd())
    this.#dockerText = ''
  }

  #parseLine(line: string): void {
    const request = REQUEST.exec(line)
    if (request !== null) {
      this.#dropOpen()
      const entry = parseRequest(line, request)
      if (entry === BROKEN) this.#open = { text: line, prefixLength: Math.max(0, line.indexOf(ACCESS_MARK)) }
      else this.#onEntry(entry)
    } else if (EXECUTED.test(line)) {
      this.#dropOpen()
      const text = stringAfter(line, / query=|"query": ?/)
      this.#onEntry(text === null ? BROKEN : { kind: 'executed', text })
    } else if (this.#open !== null) {
      this.#open.text += `\n${line.slice(this.#open.prefixLength)}`
      const { text } = this.#open
      if (text.length <= LINE_BYTES_MAX && !RESPONSE.test(line)) return
      this.#open = null
      this.#onEntry(parseRequest(text, REQUEST.exec(text)!))
    }
  }

  #dropOpen(): void {
    if (this.#open !== null) this.#onEntry(BROKEN)
    this.#open = null
  }
}

function parseRequest(line: string, request: RegExpExecArray): LogEntry {
  const rest = line.slice(request.index + request[0].length)
  const response = RESPONSE.exec(rest)
  if (response === null) return BROKEN
  const [, path, search] = request
  // Before Go 1.17, a semicolon also separates parameters.
  const parameters = new URLSearchParams(search?.replaceAll(';', '&'))
  const form = rest.slice(0, response.index).trim()
  for (const pair of form === '' ? [] : form.slice(2, -2).split(/'\},? ?\{'(?=[^']*': ')/)) {
    const [name] = pair.split("': '", 1)
    parameters.set(name, pair.slice(name.length + 4))
  }
  const [text, database, retentionPolicy, paramsJson] = ['q', 'db', 'rp', 'params'].map(
    (name) => parameters.get(name) ?? '',
  )
  const address = addressOf(line.slice(0, request.index))
  const [, status, agent] = response
  return { kind: 'request', address, agent, path, status: Number(status), text, database, retentionPolicy, paramsJson }
}

/** Behind proxies, InfluxDB lists `X-Forwarded-For` before the peer. The first address is the client's. */
function addressOf(head: string): string {
  const [addresses] = head.slice(Math.max(0, head.indexOf(ACCESS_MARK))).split(' - ', 1)
  const [first] = addresses.split(',', 1)
  return first.slice(first.lastIndexOf(' ') + 1)
}

/** The quoted string after a key. InfluxDB's logfmt has the escapes of JSON. */
function stringAfter(line: string, key: RegExp): string | null {
  const match = key.exec(line)
  const quoted = match && /^"[^"\\]*(?:\\.[^"\\]*)*"/.exec(line.slice(match.index + match[0].length))
  try {
    return quoted && JSON.parse(quoted[0])
  } catch {
    return null
  }
}
