/** Translates the engine's facts about tiering into those of the documents. */

import type { TierSample } from '../../client/documents/tier-sample.js'
import type { Engine } from '../../engine/index.js'

/** Null without tiering. */
export function tierSampleOf({ files }: Engine): TierSample | null {
  const tier = files?.tier
  if (!tier) return null
  const { policies, lastError, ...rest } = tier.status()
  return {
    ...rest,
    policies: policies.map(({ afterMs, ...policy }) => ({
      ...policy,
      afterSeconds: afterMs === Infinity ? null : afterMs / 1000,
    })),
    lastError: lastError && { text: lastError.text, time: new Date(lastError.atMs).toISOString() },
    counts: { ...tier.counts },
  }
}
