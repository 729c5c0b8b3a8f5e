/** Lists records of the WAL. Asks a running server, or reads the files of a stopped one, even when they are damaged. */

import type { DebugLog, DebugLogRecord } from '../../client/documents/debug-documents.js'
import { checkDataDirectory } from '../check-data-directory.js'
import type { TargetFlagValues } from '../open-target.js'
import { withDebugSource } from './debug-source.js'

export interface ListedRecords {
  readonly from: string
  readonly count: number
  readonly type?: string
}

export async function readLog(flags: TargetFlagValues, filter: ListedRecords): Promise<DebugLog> {
  const dataDir = flags['data-dir']
  if (dataDir !== undefined) return await readStoppedLog(dataDir, filter)
  const { from, count, type } = filter
  const params = { from, count: String(count), ...(type !== undefined && { type }) }
  return await withDebugSource(flags, (source) => source.ask('log', params))
}

async function readStoppedLog(dataDir: string, { from, count, type }: ListedRecords): Promise<DebugLog> {
  await checkDataDirectory(dataDir)
  const { refuseForeignDirectory } = await import('../../daemon/foreign-directory.js')
  await refuseForeignDirectory(dataDir)
  const { formatTime, inspectWal } = await import('../../engine/index.js')
  const listed: DebugLogRecord[] = []
  const first = BigInt(from)
  const report = await inspectWal(dataDir, (record) => {
    const { kind, sequence, byteCount, timeNs, database, retentionPolicy, isFlushed } = record
    if (sequence < first || listed.length >= count || (type !== undefined && kind !== type)) return
    listed.push({
      sequence: String(sequence),
      type: kind,
      bytes: byteCount,
      time: timeNs === null ? null : formatTime(timeNs),
      database,
      retention_policy: retentionPolicy,
      flushed: isFlushed,
    })
  })
  const { damage } = report
  return {
    flushed_sequence: String(report.flushedSequence),
    last_sequence: String(report.lastSequence),
    records: report.recordCount,
    bytes: report.byteCount,
    listed,
    damage:
      damage === null
        ? null
        : {
            last_good_sequence: String(damage.lastGoodSequence),
            reason: damage.reason,
            lost_bytes: damage.lostByteCount,
          },
  }
}
