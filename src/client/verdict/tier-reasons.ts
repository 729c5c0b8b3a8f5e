/** Finds the troubles of tiering. They are warnings, because writes and local queries go on. Pure. */

import type { TierSample } from '../documents/tier-sample.js'
import type { StatusReason } from './node-reasons.js'

export function tierReasons({ location, owner, isForeign, lastError }: TierSample): Omit<StatusReason, 'node'>[] {
  if (isForeign) {
    const text = `another data directory owns ${location}/${owner}, so this server only reads there`
    const hint = 'if that directory is gone for good, run hyperbyte tier claim'
    return [{ code: 'tier_foreign', severity: 'warning', text, hint }]
  }
  if (lastError === null) return []
  const hint = 'run hyperbyte doctor on that machine; files stay local until uploads work again'
  return [{ code: 'tier_fails', severity: 'warning', text: `tiering fails: ${lastError.text}`, hint }]
}
