/** Says when a certificate or a token expires, from two weeks before. */

const WARNING_MS = 14 * 86_400_000

export const RENEWAL_HINT = 'renew it, then send the server SIGHUP'

/** `expires on 2027-01-31`; null unless that is soon. */
export function describeEnd(endsAtMs: number, nowMs: number): string | null {
  if (endsAtMs - nowMs > WARNING_MS) return null
  return `${endsAtMs > nowMs ? 'expires' : 'expired'} on ${new Date(endsAtMs).toISOString().slice(0, 10)}`
}
