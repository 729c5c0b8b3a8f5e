/**
 * What every parser makes: line protocol with a timestamp in each line, and counts of the points that it has dropped. The engine reads
 * line protocol faster than any other format, because it remembers how each series is spelled.
 *
 * All text here is a byte string: one character for each byte, as Node's `latin1` decodes it. So names pass through unchanged, and the
 * engine checks that they are UTF-8.
 */

import type { TemplateTag } from '../../../config/inputs/graphite-template.ts'
import { escapeKey, spellSeries as spellAnySeries, spellFloat } from '../../../engine/client.ts'

export type ParseDrop = 'malformed' | 'not_finite' | 'login'

const QUOTED_BYTES_MAX = 120

export class Lines {
  text = ''
  pointCount = 0
  readonly dropCounts: Record<ParseDrop, number> = { malformed: 0, not_finite: 0, login: 0 }
  /** Why the first point was malformed, or had no login. */
  fault: string | null = null
  /** About points that are stored, but probably not as their sender means them. */
  warning: string | null = null

  /** `line` has no newline at its end. */
  add(line: string): void {
    this.text += `${line}\n`
    this.pointCount++
  }

  toBytes(): Buffer {
    return Buffer.from(this.text, 'latin1')
  }

  /** `subject`: the bytes to quote. */
  refuse(reason: string, subject: string, count = 1): this {
    this.dropCounts.malformed += count
    this.fault ??= `unable to parse '${quote(subject)}': ${reason}`
    return this
  }

  refuseLogin(reason: string): this {
    this.dropCounts.login++
    this.fault ??= reason
    return this
  }

  /** For NaN and infinity. They are normal in these protocols, but InfluxDB's data model has neither. */
  skip(): void {
    this.dropCounts.not_finite++
  }
}

export function toByteString(text: string): string {
  return Buffer.from(text).toString('latin1')
}

export function quote(bytes: string): string {
  const start = Buffer.from(bytes.slice(0, QUOTED_BYTES_MAX), 'latin1').toString()
  return bytes.length > QUOTED_BYTES_MAX ? `${start}…` : start
}

export const UNSPELLABLE =
  'a name is not valid in line protocol: it is empty, begins with #, or has a newline or a misplaced backslash'

const SPECIAL = /[,= \\\n]/
/** After these, a parser of line protocol would see another end of the name or of the line. */
const AMBIGUOUS = /\n|\\(?:[,= ]|$)/

/** Spells a tag key, a tag value or a field key. Null when line protocol cannot spell it. */
export function spellName(name: string): string | null {
  if (!SPECIAL.test(name)) return name === '' ? null : name
  return AMBIGUOUS.test(name) ? null : escapeKey(name)
}

/** `cpu,host=a`. Tags without a value are left out. Null when line protocol cannot spell a name. */
export function spellSeries(measurement: string, tags: Iterable<TemplateTag>): string | null {
  return /^[\t\0]/.test(measurement) ? null : spellAnySeries(measurement, tags, spellName)
}

const PLAIN_NUMBER = /^-?\d{1,30}(?:\.\d{1,30})?$/
const DECIMAL_NUMBER = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?$/i
const NOT_FINITE = /^[+-]?(?:nan|inf|infinity)$/i

/** Spells the value of a text protocol. Returns null when it has dropped the point of `line`. */
export function spellValue(text: string, line: string, lines: Lines): string | null {
  if (PLAIN_NUMBER.test(text)) return text
  const value = parseDecimal(text)
  if (Number.isFinite(value)) return spellFloat(value)
  if (NOT_FINITE.test(text)) lines.skip()
  else lines.refuse('the value is not a number', line)
  return null
}

/** NaN for other text. */
export function parseDecimal(text: string): number {
  return DECIMAL_NUMBER.test(text) ? Number(text) : Number.NaN
}
