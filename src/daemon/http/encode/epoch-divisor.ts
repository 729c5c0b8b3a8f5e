/**
 * The meaning of `epoch=`: null = RFC3339 text, otherwise nanoseconds per unit. Any other non-empty value means ns,
 * `us` and `µ` included, as in influxd 1.12.4. Division truncates towards zero.
 */
export function epochDivisorOf(epoch: string): bigint | null {
  switch (epoch) {
    case '':
      return null
    case 'u':
      return 1000n
    case 'ms':
      return 1_000_000n
    case 's':
      return 1_000_000_000n
    case 'm':
      return 60_000_000_000n
    case 'h':
      return 3_600_000_000_000n
    default:
      return 1n
  }
}
