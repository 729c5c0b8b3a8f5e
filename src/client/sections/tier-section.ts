/** The status of tiering: where the files of one node are, and its requests to the bucket. */

import type { Engine } from '../../engine/index.ts'
import { count, flag, type JsonOf, listOf, object, optional, text } from '../documents/read-json.ts'
import { formatBytes, formatCount, formatShare } from '../text/format-number.ts'
import { metricGroup } from './metric-group.ts'
import type { Problem, Section, SectionSources } from './section.ts'

export const PLACES = ['local', 'waiting', 'cold'] as const
const METHODS = ['get', 'put', 'head', 'list', 'delete'] as const

const total = object({ fileCount: count, byteCount: count })

const policy = object({
  database: text,
  retentionPolicy: text,
  /** Null: its files never move. */
  afterSeconds: optional(count),
  local: total,
  /** Local, and due. */
  waiting: total,
  cold: total,
  cachedBytes: count,
})

export const readTierSample = object({
  location: text,
  /** Null before the first upload. */
  owner: optional(text),
  isForeign: flag,
  policies: listOf(policy),
  cacheBytes: count,
  cacheBytesMax: count,
  garbageCount: count,
  unknownCount: count,
  lastError: optional(object({ text, time: text })),
  /** Since the start. */
  counts: object({
    getCount: count,
    putCount: count,
    headCount: count,
    listCount: count,
    deleteCount: count,
    failedCount: count,
    hedgedCount: count,
    downloadedBytes: count,
    uploadedBytes: count,
    cacheHitCount: count,
    cacheMissCount: count,
  }),
})

export type TierSample = JsonOf<typeof readTierSample>
type Sources = SectionSources<TierSample>

const metrics = [
  metricGroup(['database', 'retention_policy', 'place'], placesOf, {
    tier_files: ['Data files by place: `local`, `waiting` (local and due) or `cold`.', (each) => each.fileCount],
    tier_bytes: ['Size of these files.', (each) => each.byteCount],
  }),
  metricGroup(
    ['method'],
    ({ state }: Sources) => state && METHODS.map((method) => ({ method, count: state.counts[`${method}Count`] })),
    { tier_requests_total: ['Requests to the bucket.', (each) => each.count] },
  ),
  metricGroup([], ({ state }: Sources) => state && [state], {
    tier_failing: ['1 while requests to the bucket fail.', (tier) => tier.lastError !== null],
    tier_foreign: ['1 while another data directory owns the folder in the bucket.', (tier) => tier.isForeign],
    tier_failed_requests_total: ['Requests that failed.', ({ counts }) => counts.failedCount],
    tier_hedged_requests_total: [
      'GET requests that were sent again because the first got no response in time.',
      ({ counts }) => counts.hedgedCount,
    ],
    tier_uploaded_bytes_total: ['Bytes uploaded.', ({ counts }) => counts.uploadedBytes],
    tier_downloaded_bytes_total: ['Bytes downloaded.', ({ counts }) => counts.downloadedBytes],
    tier_cache_hits_total: ['Reads of cold files that needed no request.', ({ counts }) => counts.cacheHitCount],
    tier_cache_misses_total: ['Reads of cold files that needed a request.', ({ counts }) => counts.cacheMissCount],
    tier_cache_bytes: ['Disk space of the cache.', (tier) => tier.cacheBytes],
    tier_garbage_objects: ['Objects of removed files that wait for their deletion.', (tier) => tier.garbageCount],
    tier_unknown_objects: ["Objects in the owner's folder that belong to no known file.", (tier) => tier.unknownCount],
  }),
]

export const tierSection = {
  title: 'Tiering',
  scope: 'node',
  read: readTierSample,
  measure,
  metrics,
  reasons,
  describe,
  figures,
  places: { tier_fails: ['tier', 'storage'], tier_foreign: ['tier', 'storage'] },
} satisfies Section<TierSample>

function placesOf({ state, isVisible }: Sources) {
  return state?.policies
    .filter(({ database }) => isVisible(database))
    .flatMap(({ database, retentionPolicy, ...totals }) =>
      PLACES.map((place) => ({ database, retention_policy: retentionPolicy, place, ...totals[place] })),
    )
}

function measure({ files }: Engine): TierSample | null {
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

/** They are warnings, because writes and local queries go on. */
function reasons({ location, owner, isForeign, lastError }: TierSample): Problem[] {
  if (isForeign) {
    const text = `another data directory owns ${location}/${owner}, so this server only reads there`
    const hint = 'if that directory is gone for good, run hyperbyte tier claim'
    return [{ code: 'tier_foreign', severity: 'warning', text, hint }]
  }
  if (lastError === null) return []
  const hint = 'run hyperbyte doctor on that machine; files stay local until uploads work again'
  return [{ code: 'tier_fails', severity: 'warning', text: `tiering fails: ${lastError.text}`, hint }]
}

function describe({ location, policies, cacheBytes, cacheBytesMax }: TierSample): string[] {
  const [cold, waiting] = (['cold', 'waiting'] as const).map((place) => formatBytes(totalIn(policies, place).byteCount))
  return [
    `tier: ${cold} in ${location}, ${waiting} waiting; cache ${formatBytes(cacheBytes)} of ${formatBytes(cacheBytesMax)}`,
  ]
}

function figures({ policies, cacheBytes, counts }: TierSample): [string, string][] {
  return [
    ['cold', formatBytes(totalIn(policies, 'cold').byteCount)],
    ['waiting', formatBytes(totalIn(policies, 'waiting').byteCount)],
    ['cache', formatBytes(cacheBytes)],
    ['hits', formatShare(counts.cacheHitCount / (counts.cacheHitCount + counts.cacheMissCount))],
    ['GETs', formatCount(counts.getCount)],
    ['PUTs', formatCount(counts.putCount)],
  ]
}

/** Sums over all policies. */
export function totalIn(
  policies: readonly JsonOf<typeof policy>[],
  place: (typeof PLACES)[number],
): JsonOf<typeof total> {
  return {
    fileCount: policies.reduce((sum, each) => sum + each[place].fileCount, 0),
    byteCount: policies.reduce((sum, each) => sum + each[place].byteCount, 0),
  }
}
