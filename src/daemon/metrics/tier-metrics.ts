/** The metrics of a node with tiering, on `/metrics` only. */

import { PLACES, type TierSample } from '../../client/documents/tier-sample.js'
import type { LabelledMetric } from './labelled-metrics.js'

const METHODS = ['get', 'put', 'head', 'list', 'delete'] as const

export const TIER_METRICS: Readonly<Record<string, LabelledMetric>> = {
  tier_files: ofPlace('Data files by place: `local`, `waiting` (local and due) or `cold`.', 'fileCount'),
  tier_bytes: ofPlace('Size of these files.', 'byteCount'),
  tier_failing: ofNode('1 while requests to the bucket fail.', (tier) => Number(tier.lastError !== null)),
  tier_foreign: ofNode('1 while another data directory has the token.', (tier) => Number(tier.isForeign)),
  tier_requests_total: {
    labels: ['method'],
    text: 'Requests to the bucket.',
    read: ({ tier }) => (tier ? METHODS.map((method) => [[method], tier.counts[`${method}Count`]]) : []),
  },
  tier_failed_requests_total: ofNode('Requests that failed.', ({ counts }) => counts.failedCount),
  tier_hedged_requests_total: ofNode(
    'GETs sent again because the first was silent.',
    ({ counts }) => counts.hedgedCount,
  ),
  tier_uploaded_bytes_total: ofNode('Bytes uploaded.', ({ counts }) => counts.uploadedBytes),
  tier_downloaded_bytes_total: ofNode('Bytes downloaded.', ({ counts }) => counts.downloadedBytes),
  tier_cache_hits_total: ofNode('Reads of cold files that needed no request.', ({ counts }) => counts.cacheHitCount),
  tier_cache_misses_total: ofNode('Reads of cold files that needed one.', ({ counts }) => counts.cacheMissCount),
  tier_cache_bytes: ofNode('Disk space of the cache.', (tier) => tier.cacheBytes),
  tier_garbage_objects: ofNode('Objects of removed files that wait for their deletion.', (tier) => tier.garbageCount),
  tier_unknown_objects: ofNode("Objects in the owner's folder that no file explains.", (tier) => tier.unknownCount),
}

function ofNode(text: string, read: (tier: TierSample) => number): LabelledMetric {
  return { labels: [], text, read: ({ tier }) => (tier ? [[[], read(tier)]] : []) }
}

function ofPlace(text: string, key: 'fileCount' | 'byteCount'): LabelledMetric {
  return {
    labels: ['database', 'retention_policy', 'place'],
    text,
    read: ({ tier, databases }) => {
      const visible = new Set(databases.map(({ name }) => name))
      return (tier?.policies ?? [])
        .filter(({ database }) => visible.has(database))
        .flatMap((each) =>
          PLACES.map((place) => [[each.database, each.retentionPolicy, place], each[place][key]] as const),
        )
    },
  }
}
