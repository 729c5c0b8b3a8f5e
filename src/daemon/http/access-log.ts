/**
 * InfluxDB's access log: a line for each request, in a file or on stderr. A line that cannot be written is lost, and the
 * request is served all the same.
 */

import { appendFile, close, openSync } from 'node:fs'
import type { ServerResponse } from 'node:http'
import { promisify } from 'node:util'
import type { EngineLog } from '../../engine/index.ts'
import { readCredentials } from '../auth/read-credentials.ts'
import { hideTokenValues } from '../auth/token-value.ts'
import { hideUrlPasswords, REDACTED } from '../clients/harmless-text.ts'
import type { RequestKind } from '../clients/refusal.ts'
import { OnceAMinute } from '../once-a-minute.ts'
import { openStderr } from '../open-log.ts'
import type { Exchange } from './exchange.ts'
import { parseForm } from './parse-target.ts'
import { plainAddress } from './record-client.ts'

export interface AccessLogSettings {
  /** '' = stderr. */
  readonly path: string
  /** Such as `404` and `5xx`; none = every status. */
  readonly statusFilters: readonly string[]
  readonly isWriteSuppressed: boolean
}

/** nginx's status for a request whose client has left before the answer. */
const CLIENT_LEFT = 499
/** So many characters may wait for a slow disk. */
const WAITING_CHARACTERS_MAX = 2 ** 24

/** Texts from the request line and from headers have one character for each byte, as Node reads them. '' = none. */
export interface AccessFacts {
  readonly address: string
  readonly forwardedFor: string
  readonly user: string
  readonly start: Date
  readonly method: string
  readonly target: string
  readonly httpVersion: string
  readonly status: number
  readonly bodyBytes: number
  readonly referer: string
  readonly userAgent: string
  readonly requestId: string
  readonly elapsedMs: number
}

const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec']

/** A header may have a megabyte. */
const FIELD_CHARACTERS_MAX = 8192

const UNSAFE_IN_QUOTES = /[^ -~]|["\\]/g
const UNSAFE_IN_WORD = /[^!-~]|["\\]/g

export class AccessLog {
  readonly #settings: AccessLogSettings
  readonly #log: EngineLog
  readonly #stderr = openStderr()
  readonly #failures = new OnceAMinute()
  /** Null: the lines go to stderr. */
  #file: number | null = null
  /** The lines for the next write to the file. */
  #batch: { text: string } | null = null
  #lastTurn = Promise.resolve()

  constructor(settings: AccessLogSettings, log: EngineLog) {
    this.#settings = settings
    this.#log = log
    this.reopen()
  }

  /** Call it before the answer begins. The line is written when the answer has ended. */
  watch(exchange: Exchange, use: RequestKind, isToken: (text: string) => boolean): void {
    if (use === 'write' && this.#settings.isWriteSuppressed) return
    const { req, res, params } = exchange
    const { headers } = req
    const [start, startMs] = [new Date(), performance.now()]
    const sent = countBody(res)
    res.once('close', () => {
      const status = res.headersSent ? res.statusCode : CLIENT_LEFT
      if (!this.#isWanted(status)) return
      const credentials = readCredentials(headers.authorization, params)
      const user = credentials.kind === 'password' ? credentials.username : exchange.user
      const target = req.url ?? ''
      const line = formatAccessLine({
        address: plainAddress(req.socket.remoteAddress),
        forwardedFor: String(headers['x-forwarded-for'] ?? ''),
        user: isToken(user) ? REDACTED : user,
        start,
        method: req.method ?? '',
        target: isToken(exchange.param('u'))
          ? target.replace(/([?&;]u=)[^&]*/g, `$1${encodeURIComponent(REDACTED)}`)
          : target,
        httpVersion: req.httpVersion,
        status,
        bodyBytes: sent.byteCount,
        referer: headers.referer ?? '',
        userAgent: headers['user-agent'] ?? '',
        requestId: exchange.requestId,
        elapsedMs: performance.now() - startMs,
      })
      this.#write(line)
    })
  }

  /** Opens the file again, which logrotate may have renamed. As in InfluxDB, the lines go to stderr when that fails. */
  readonly reopen = (): void => {
    void this.close()
    const { path } = this.#settings
    if (path === '') return
    try {
      this.#file = openSync(path, 'a', 0o640)
    } catch (error) {
      this.#log.error('cannot open the access log, so its lines go to stderr', {
        path,
        reason: (error as Error).message,
      })
    }
  }

  /** Resolves when the waiting lines are written. */
  close(): Promise<void> {
    const file = this.#file
    this.#file = this.#batch = null
    if (file !== null) this.#takeTurn(() => promisify(close)(file))
    return this.#lastTurn
  }

  #isWanted(status: number): boolean {
    const { statusFilters } = this.#settings
    const matches = (filter: string) => String(status).startsWith(filter.replace(/x+$/i, ''))
    return statusFilters.length === 0 || statusFilters.some(matches)
  }

  #write(line: string): void {
    if (this.#file === null) return void this.#stderr.write(`[httpd] ${line}\n`)
    const batch = (this.#batch ??= this.#beginBatch(this.#file))
    if (batch.text.length < WAITING_CHARACTERS_MAX) batch.text += `${line}\n`
    else this.#warn('the disk is too slow')
  }

  #beginBatch(file: number): { text: string } {
    const batch = { text: '' }
    this.#takeTurn(() => {
      if (this.#batch === batch) this.#batch = null
      return promisify(appendFile)(file, batch.text)
    })
    return batch
  }

  #takeTurn(work: () => Promise<void>): void {
    this.#lastTurn = this.#lastTurn.then(work).catch((error) => this.#warn(error.message))
  }

  #warn(reason: string): void {
    const fields = { path: this.#settings.path, reason }
    this.#failures.ask('write', () => this.#log.warn('lines of the access log are lost', fields))
  }
}

/** Counts the bytes of the body as they are sent. Node counts only those of the socket, with headers and framing. */
function countBody(res: ServerResponse): { readonly byteCount: number } {
  const sent = { byteCount: 0 }
  for (const name of ['write', 'end'] as const) {
    const send = res[name].bind(res) as (...args: unknown[]) => never
    res[name] = (...args: unknown[]) => {
      const [chunk] = args
      if (typeof chunk === 'string' || chunk instanceof Uint8Array) sent.byteCount += Buffer.byteLength(chunk)
      return send(...args)
    }
  }
  return sent
}

/**
 * Formats a line of the access log as InfluxDB does: the Combined Log Format, then the id of the request and its
 * duration in microseconds. Unlike InfluxDB, it escapes what the client has sent, as nginx does: `\x22` for a quote.
 * A line never has a password. Pure.
 */
export function formatAccessLine(facts: AccessFacts): string {
  const { address, forwardedFor, method, httpVersion, status, bodyBytes } = facts
  const hosts = forwardedFor === '' ? address : `${forwardedFor.replaceAll(' ', '')},${address}`
  return [
    escaped(hosts, UNSAFE_IN_WORD),
    '-',
    escaped(Buffer.from(facts.user).toString('latin1'), UNSAFE_IN_WORD),
    `[${formatTime(facts.start)}]`,
    `"${method} ${escaped(withoutPasswords(facts.target), UNSAFE_IN_WORD)} HTTP/${httpVersion}"`,
    status,
    bodyBytes,
    `"${escaped(withoutPasswords(facts.referer), UNSAFE_IN_QUOTES)}"`,
    `"${escaped(facts.userAgent, UNSAFE_IN_QUOTES)}"`,
    escaped(facts.requestId, UNSAFE_IN_WORD),
    Math.round(facts.elapsedMs * 1000),
  ].join(' ')
}

function escaped(text: string, unsafe: RegExp): string {
  if (text === '') return '-'
  const shown = text.length > FIELD_CHARACTERS_MAX ? `${text.slice(0, FIELD_CHARACTERS_MAX)}...` : text
  return hideTokenValues(shown).replace(
    unsafe,
    (byte) => `\\x${byte.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  )
}

/** `26/Dec/2026:07:13:34 +0100`, in local time. */
function formatTime(time: Date): string {
  const offset = -time.getTimezoneOffset()
  const [, year, month, day, clock] =
    /^(\d+)-(\d+)-(\d+)T(.{8})/.exec(new Date(time.getTime() + offset * 60_000).toISOString()) ?? []
  const zone = String(Math.floor(Math.abs(offset) / 60) * 100 + (Math.abs(offset) % 60)).padStart(4, '0')
  return `${day}/${MONTHS[Number(month) - 1]}/${year}:${clock} ${offset < 0 ? '-' : '+'}${zone}`
}

/** `params` has the values of a statement, and one may be its password. */
const SECRET_PARAMETER = /^(?:p|params)$|pass|pwd|token|secret/i

/** In a query, a password may follow these words, also when the statement is mistyped. */
const BEFORE_SECRET = /passw(?:or)?d|\b(?:create|alter)\s+user\b|^\s*set\b|;\s*set\b|\bdestinations\b/i

function withoutPasswords(url: string): string {
  const question = url.indexOf('?')
  if (question === -1) return hideUrlPasswords(url)
  const pairs = url.slice(question + 1, question + 1 + 2 * FIELD_CHARACTERS_MAX).split('&')
  const shown = pairs.map(withoutSecret)
  // A client that forgets to encode a statement sends the rest of a password with `&` as further parameters.
  const last = pairs.findIndex((pair, i) => pair.startsWith('q=') && shown[i] !== pair && pair.includes("'"))
  return `${hideUrlPasswords(url.slice(0, question))}?${(last === -1 ? shown : shown.slice(0, last + 1)).join('&')}`
}

/** Returns `name=value` as it was sent, or with `[REDACTED]` from the place on where a secret may begin. */
function withoutSecret(pair: string): string {
  const [parsed] = parseForm(pair.replaceAll(';', '%3B'))
  // A pair with a broken escape cannot be searched.
  if (parsed === undefined) return pair === '' ? '' : encode(REDACTED)
  const [name, value] = parsed
  if (SECRET_PARAMETER.test(name)) return `${encode(name)}=${encode(REDACTED)}`
  const found = BEFORE_SECRET.exec(value)
  const hidden = hideUrlPasswords(found === null ? value : `${value.slice(0, found.index)}${found[0]} ${REDACTED}`)
  return hidden === value ? pair : `${encode(name)}=${encode(hidden)}`
}

function encode(text: string): string {
  return new URLSearchParams({ '': text }).toString().slice(1)
}
