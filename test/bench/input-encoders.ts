/** Encodes the binary messages of collectd and Prometheus, for the benchmark and for tests. It shares no code with the server. */
import { createCipheriv, createHash, createHmac } from 'node:crypto'

export type CollectdValue = { gauge: number } | { derive: bigint } | { counter: bigint }

export type ValueList = {
  /** Host, plugin, plugin instance, type, type instance. */
  names: readonly string[]
  /** In units of 2^-30 s. */
  time: bigint
  values: readonly CollectdValue[]
}

const NAME_PARTS = [0, 2, 3, 4, 5]

/** As collectd does, it leaves out the names that the list before had too. */
export function collectdPacket(lists: readonly ValueList[]): Buffer {
  return Buffer.concat(
    lists.flatMap(({ names, time, values }, i) => [
      ...names.flatMap((name, n) =>
        lists[i - 1]?.names[n] === name ? [] : part(NAME_PARTS[n]!, Buffer.from(`${name}\0`)),
      ),
      ...(lists[i - 1]?.time === time ? [] : [part(8, bigEndian(time))]),
      part(6, uint16(values.length), Buffer.from(values.map(kindOf)), ...values.map(valueBytes)),
    ]),
  )
}

export function signPacket(packet: Buffer, user: string, password: string): Buffer {
  const signature = createHmac('sha256', password).update(user).update(packet).digest()
  return Buffer.concat([part(0x200, signature, Buffer.from(user)), packet])
}

export function encryptPacket(packet: Buffer, user: string, password: string): Buffer {
  const iv = createHash('md5').update(packet).digest()
  const cipher = createCipheriv('aes-256-ofb', createHash('sha256').update(password).digest(), iv)
  const secret = cipher.update(Buffer.concat([createHash('sha1').update(packet).digest(), packet]))
  return part(0x210, uint16(Buffer.byteLength(user)), Buffer.from(user), iv, secret)
}

function part(type: number, ...pieces: Buffer[]): Buffer {
  const content = Buffer.concat(pieces)
  return Buffer.concat([uint16(type), uint16(4 + content.length), content])
}

function kindOf(value: CollectdValue): number {
  return 'counter' in value ? 0 : 'gauge' in value ? 1 : 2
}

function valueBytes(value: CollectdValue): Buffer {
  return 'gauge' in value ? double(value.gauge) : bigEndian('derive' in value ? value.derive : value.counter)
}

function uint16(value: number): Buffer {
  return Buffer.from([value >> 8, value & 0xff])
}

function bigEndian(value: bigint): Buffer {
  return Buffer.from(BigUint64Array.of(value).buffer).reverse()
}

function double(value: number): Buffer {
  return Buffer.from(Float64Array.of(value).buffer)
}

export type PromSeries = { labels: Record<string, string>; samples: (readonly [timeMs: number, value: number])[] }
export type PromMatcher = readonly [label: string, operator: '=' | '!=' | '=~' | '!~', value: string]

/** Not compressed. */
export function promWriteRequest(allSeries: readonly PromSeries[]): Buffer {
  return Buffer.concat(
    allSeries.map(({ labels, samples }) =>
      nested(
        1,
        ...Object.entries(labels).map(([name, value]) =>
          nested(1, nested(1, Buffer.from(name)), nested(2, Buffer.from(value))),
        ),
        ...samples.map(([timeMs, value]) => nested(2, Buffer.from([9]), double(value), integer(2, timeMs))),
      ),
    ),
  )
}

/** Not compressed. Several requests, joined, are one request with several queries. */
export function promReadRequest(firstMs: number, lastMs: number, matchers: readonly PromMatcher[]): Buffer {
  const encoded = matchers.map(([label, operator, value]) =>
    nested(
      3,
      integer(1, ['=', '!=', '=~', '!~'].indexOf(operator)),
      nested(2, Buffer.from(label)),
      nested(3, Buffer.from(value)),
    ),
  )
  return nested(1, integer(1, firstMs), integer(2, lastMs), ...encoded)
}

export function nested(field: number, ...pieces: Buffer[]): Buffer {
  const content = Buffer.concat(pieces)
  return Buffer.concat([Buffer.from([(field << 3) | 2]), varint(content.length), content])
}

function integer(field: number, value: number): Buffer {
  return Buffer.concat([Buffer.from([field << 3]), varint(value)])
}

function varint(value: number): Buffer {
  const bytes: number[] = []
  let rest = BigInt.asUintN(64, BigInt(value))
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80)
  return Buffer.from([...bytes, Number(rest)])
}
