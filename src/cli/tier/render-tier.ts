/** What the commands of `tier` print. */

import { PLACES, readTierSample, type TierSample, tierSection, totalIn } from '../../client/sections/tier-section.ts'
import { printDuration } from '../../config/option-parsers.ts'
import type { DebugSource } from '../debug/debug-source.ts'
import { textColumns } from '../debug/text-columns.ts'
import { formatBytes } from '../progress/format-quantity.ts'
import { ProgressReporter } from '../progress/progress-reporter.ts'

/** The text of `tier status`. */
export function renderTier(tier: TierSample): string {
  const { policies, owner, isForeign, garbageCount, unknownCount, lastError } = tier
  const rows = policies.map((policy) => [
    `${policy.database}.${policy.retentionPolicy}`,
    policy.afterSeconds === null ? 'never' : printDuration(policy.afterSeconds * 1000),
    ...PLACES.map((place) => formatBytes(policy[place].byteCount)),
    String(policy.cold.fileCount),
    formatBytes(policy.cachedBytes),
  ])
  const heading = ['POLICY', 'AFTER', '#LOCAL', '#WAITING', '#COLD', '#COLD FILES', '#CACHED']
  return [
    ...(rows.length === 0 ? [] : [textColumns(heading, rows), '']),
    ...tierSection.describe(tier),
    `owner: ${owner ?? 'none before the first upload'}`,
    ...(garbageCount > 0 ? [`objects of removed files that wait for their deletion: ${garbageCount}`] : []),
    ...(unknownCount > 0 ? [`unknown objects, which the server leaves alone: ${unknownCount}`] : []),
    ...(isForeign
      ? [
          '✗ another data directory owns the folder in the bucket, so this one only reads there: see hyperbyte tier claim',
        ]
      : []),
    ...(lastError === null ? [] : [`✗ ${lastError.time} ${lastError.text}`]),
  ].join('\n')
}

const LOOK_MS = 1000

/** Shows the bytes that a node moves to or from the bucket, while a request about them is open. */
export async function showTransfer<T>(
  source: DebugSource,
  flags: Parameters<typeof ProgressReporter.fromFlags>[0],
  phase: 'upload' | 'download',
  run: () => Promise<T>,
): Promise<T> {
  const look = async () => readTierSample(await source.ask('tier'))
  const first = await look()
  const total = phase === 'upload' ? totalIn(first.policies, 'waiting').byteCount : null
  using progress = ProgressReporter.fromFlags(flags)
  const update = async (): Promise<void> => {
    const done = (await look()).counts[`${phase}edBytes`] - first.counts[`${phase}edBytes`]
    progress.update({ phase, unit: 'bytes', done: Math.min(done, total ?? done), total, details: [] })
  }
  // The request itself reports a server that has gone.
  using _timer = setInterval(() => void update().catch(() => {}), LOOK_MS)
  return await run()
}
