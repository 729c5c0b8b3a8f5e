/** Durations as a server prints them, in Go's notation: `168h0m0s`, `1m2.5s`, `57µs`. */

const UNITS_NS = { h: 3_600_000_000_000n, m: 60_000_000_000n, s: 1_000_000_000n, ms: 1_000_000n, u: 1000n, ns: 1n }

/** Returns nanoseconds. */
export function parseGoDuration(text: string): bigint {
  let ns = 0n
  for (const [, whole, fraction = '', unit] of text.replace('µ', 'u').matchAll(/(\d+)(?:\.(\d+))?(ms|ns|[hmsu])/g))
    ns += (BigInt(whole + fraction) * UNITS_NS[unit as keyof typeof UNITS_NS]) / 10n ** BigInt(fraction.length)
  return ns
}

export function toDurationMs(text: string): number {
  return Number(parseGoDuration(text) / UNITS_NS.ms)
}

/** Returns the duration of a policy in InfluxQL: `168h`, or `INF` for `0s`. */
export function toDuration(text: string): string {
  let ns = parseGoDuration(text)
  let printed = ''
  for (const [unit, unitNs] of Object.entries(UNITS_NS)) {
    if (ns >= unitNs) printed += `${ns / unitNs}${unit}`
    ns %= unitNs
  }
  return printed || 'INF'
}
