/**
 * Parses the packets of collectd's `network` plugin. A packet is a list of parts: `| type u16 | length u16 | content |`, big-endian. Parts
 * with a name or a time apply to all later values of the packet. A damaged packet is dropped whole, and counts as one point.
 *
 *   values  | count u16 | kind u8 … | value 8 B … |     a gauge is a little-endian double, the other kinds are big-endian integers
 */

import type { InputValues } from '../../../config/inputs/input-options.ts'
import type { CollectdTypes } from '../../../config/inputs/read-input-files.ts'
import { spellFloat } from '../../../engine/client.ts'
import { checkSignature, decrypt, type PasswordOf } from './collectd-security.ts'
import { Lines, spellName, spellSeries, toByteString, UNSPELLABLE } from './lines.ts'
import { SpellingCache } from './spelling-cache.ts'

const [HOST, TIME, PLUGIN, PLUGIN_INSTANCE, TYPE, TYPE_INSTANCE, VALUES] = [0, 1, 2, 3, 4, 5, 6]
const FINE_TIME = 8
const SIGNATURE = 0x200
const ENCRYPTION = 0x210
const [GAUGE, DERIVE, ABSOLUTE] = [1, 2, 3]

const HEADER_BYTES = 4
/** collectd's names have at most 128 bytes. Each point repeats them, so longer ones would multiply the size of a packet. */
const NAME_BYTES_MAX = 512

const LEVELS = { none: 0, sign: 1, encrypt: 2 }

type Options = Pick<InputValues<'collectd'>, 'security-level' | 'parse-multivalue-plugin'>

export class CollectdParser {
  readonly #options: Options
  readonly #types: CollectdTypes
  readonly #passwordOf: PasswordOf
  readonly #spellings = new SpellingCache((identifier) => this.#spell(identifier))

  constructor(options: Options, types: CollectdTypes, passwordOf: PasswordOf) {
    this.#options = options
    this.#types = new Map([...types].map(([type, names]) => [toByteString(type), names.map(toByteString)]))
    this.#passwordOf = passwordOf
  }

  parse(packet: Buffer, nowNs: bigint): Lines {
    const lines = new Lines()
    return this.#parseParts(packet, LEVELS.none, String(nowNs), lines) ?? lines
  }

  /** Adds to `lines`. Returns other lines, without points, when the whole packet is dropped. */
  #parseParts(packet: Buffer, level: number, now: string, lines: Lines): Lines | null {
    const wanted = this.#options['security-level']
    const text = packet.toString('latin1')
    // By the type of the part.
    const names = ['', '', '', '', '', '']
    let time = now
    for (let pos = 0, end = 0; pos < packet.length; pos = end) {
      const start = pos + HEADER_BYTES
      end = start > packet.length ? 0 : pos + packet.readUInt16BE(pos + 2)
      if (end <= start || end > packet.length) return damaged('a part has a wrong length', pos)
      const type = packet.readUInt16BE(pos)
      if (type === TIME || type === FINE_TIME) {
        if (end - start !== 8) return damaged('a time has a wrong length', pos)
        time = spellTime(packet.readUInt32BE(start), packet.readUInt32BE(start + 4), type === FINE_TIME)
      } else if (type <= TYPE_INSTANCE) {
        const isWhole = end - start <= NAME_BYTES_MAX && text.indexOf('\0', start) === end - 1
        if (!isWhole) return damaged('a name has a wrong end, or is too long', pos)
        names[type] = text.slice(start, end - 1)
      } else if (type === VALUES) {
        if (level < LEVELS[wanted])
          return new Lines().refuseLogin(`security-level is "${wanted}", but the packet has a lower security level`)
        const values = readValues(packet, start, end)
        if (values === null) return damaged('values have a wrong length or kind', pos)
        this.#addValues(names, values, time, lines)
      } else if (type === SIGNATURE && wanted === 'sign' && level === LEVELS.none) {
        const rest = packet.subarray(end)
        const fault = checkSignature(packet.subarray(start, end), rest, this.#passwordOf)
        return fault === null ? this.#parseParts(rest, LEVELS.sign, now, lines) : new Lines().refuseLogin(fault)
      } else if (type === ENCRYPTION && level < LEVELS.encrypt) {
        const parts = decrypt(packet.subarray(start, end), this.#passwordOf)
        if (typeof parts === 'string') return new Lines().refuseLogin(parts)
        const dropped = this.#parseParts(parts, LEVELS.encrypt, now, lines)
        if (dropped !== null) return dropped
      }
    }
    return null
  }

  #addValues(names: readonly string[], values: readonly number[], time: string, lines: Lines): void {
    const isJoined = this.#options['parse-multivalue-plugin'] === 'join'
    const sources = this.#types.get(names[TYPE])
    const spelling = sources?.length === values.length ? this.#spellings.get(names.join('\0')) : null
    if (spelling === null) {
      const reason =
        sources?.length === values.length ? UNSPELLABLE : `typesdb has no such type with ${values.length} values`
      lines.refuse(reason, `${names[HOST]}/${names[PLUGIN]}/${names[TYPE]}`, isJoined ? 1 : values.length)
      return
    }
    const starts = values.length === 1 ? [spelling] : spelling.split('\n')
    if (!isJoined) {
      for (let i = 0; i < values.length; i++) {
        if (Number.isFinite(values[i])) lines.add(`${starts[i]}${spellFloat(values[i])} ${time}`)
        else lines.skip()
      }
    } else if (!values.every(Number.isFinite)) lines.skip()
    else lines.add(`${values.map((value, i) => starts[i] + spellFloat(value)).join(',')} ${time}`)
  }

  /** For each value of the type, a line with the text before it: `cpu_value,host=a value=`, or `if,host=a rx=` and `tx=`. */
  #spell(identifier: string): string | null {
    const names = identifier.split('\0')
    const tags = [
      ['host', names[HOST]],
      ['instance', names[PLUGIN_INSTANCE]],
      ['type', names[TYPE]],
      ['type_instance', names[TYPE_INSTANCE]],
    ] as const
    const isJoined = this.#options['parse-multivalue-plugin'] === 'join'
    const starts = this.#types.get(names[TYPE])!.map((source, i) => {
      const series = spellSeries(isJoined ? names[PLUGIN] : `${names[PLUGIN]}_${source}`, tags)
      const field = spellName(isJoined ? source : 'value')
      if (series === null || field === null) return null
      return isJoined && i > 0 ? `${field}=` : `${series} ${field}=`
    })
    return starts.includes(null) ? null : starts.join('\n')
  }
}

function damaged(reason: string, pos: number): Lines {
  return new Lines().refuse(reason, `byte ${pos} of a packet`)
}

/** In nanoseconds. A fine time counts 2^-30 s, and 10^9 / 2^30 is 1953125 / 2^21: so the product stays exact. */
function spellTime(high: number, low: number, isFine: boolean): string {
  if (!isFine) return `${high * 2 ** 32 + low}000000000`
  const nanoseconds = Math.round(((low & 0x3fffffff) * 1_953_125) / 2 ** 21)
  return `${high * 4 + (low >>> 30)}${String(nanoseconds).padStart(9, '0')}`
}

function readValues(packet: Buffer, start: number, end: number): number[] | null {
  const count = end - start < 2 ? 0 : packet.readUInt16BE(start)
  if (count === 0 || end - start !== 2 + 9 * count) return null
  const values: number[] = []
  for (let i = 0, pos = start + 2 + count; i < count; i++, pos += 8) {
    const kind = packet[start + 2 + i]
    if (kind > ABSOLUTE) return null
    const high = kind === DERIVE ? packet.readInt32BE(pos) : packet.readUInt32BE(pos)
    values.push(kind === GAUGE ? packet.readDoubleLE(pos) : high * 2 ** 32 + packet.readUInt32BE(pos + 4))
  }
  return values
}
