/** Facts about all groups of a request. Storage needs them to choose how to read. There may be a million groups. */

import type { ScanGroup } from '../../query/scan.js'

export interface GroupSurvey {
  readonly seriesCount: number
  /** Whether each group is one series. */
  readonly isSeriesEach: boolean
  /** The filter that all series share; undefined when filters differ. */
  readonly filter: ScanGroup['parts'][number]['filter'] | undefined
}

const GROUPS_PER_PAUSE = 8192

/** `groups` must not be empty. */
export async function surveyGroups(groups: readonly ScanGroup[], pause: () => Promise<void>): Promise<GroupSurvey> {
  let seriesCount = 0
  let isSeriesEach = true
  let filter: GroupSurvey['filter'] = groups[0].parts[0].filter
  for (let i = 0; i < groups.length; i++) {
    const { parts } = groups[i]
    for (const part of parts) {
      seriesCount += part.series.length
      if (part.filter !== filter) filter = undefined
    }
    if (parts.length !== 1 || parts[0].series.length !== 1) isSeriesEach = false
    if (i % GROUPS_PER_PAUSE === GROUPS_PER_PAUSE - 1) await pause()
  }
  return { seriesCount, isSeriesEach, filter }
}
