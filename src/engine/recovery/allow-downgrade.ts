/** Until all nodes of a cluster are upgraded, a node can go back to its earlier version. So its stop leaves a WAL that this version reads. */

import { FIRST_LEVEL, SEGMENTS_LEVEL } from '../metadata/meta-state.js'
import type { Metadata } from '../state/engine-metadata.js'
import { convertToOld } from '../wal/wal-folder.js'
import { walDirectoryOf } from './wal-place.js'

/** Call it when the WAL is closed, and the registry still open. Never rejects. */
export async function allowDowngrade({ options, meta, registry }: Metadata): Promise<void> {
  const { agreement, dataDir, log } = options
  if (agreement === undefined || (meta.level ?? FIRST_LEVEL) >= SEGMENTS_LEVEL) return
  try {
    log.info('converting the WAL for earlier versions, because not all nodes are upgraded')
    await convertToOld(walDirectoryOf(dataDir))
    await registry.setFeature('segments', false)
  } catch (error) {
    const text = 'the WAL is not converted; before a downgrade, start and stop this version again'
    log.warn(text, { error: (error as Error).message })
  }
}
