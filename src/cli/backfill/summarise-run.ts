/** Summarises a backfill or a dump. */

import type { BackfillOutcome } from '../../operations/backfill/backfill-databases.ts'
import type { RunTally } from '../../operations/backfill/copy-points.ts'
import { describeOpenSlices, printMeasurementRange } from '../../operations/backfill/describe-left-out.ts'
import { exitCode } from '../failure/exit-codes.ts'
import type { OperationSummary } from '../operation-summary.ts'
import { formatCount, formatCounted, formatSeconds } from '../progress/format-quantity.ts'
import { damageDocuments, describeDamages } from './describe-damages.ts'
import { withLeftOutViews } from './left-out-views.ts'
import type { LockedRunContext } from './run-locked.ts'

export function summariseRun(
  schema: string,
  { tally, conflicts = [], notCarried = [], leftOutViews = [], files }: BackfillOutcome,
  { rejected, startedMs }: Pick<LockedRunContext, 'rejected' | 'startedMs'>,
): OperationSummary {
  const seconds = (performance.now() - startedMs) / 1000
  const rate = Math.round(tally.pointCount / seconds)
  const { openSlices } = tally
  const lines = [
    `copied ${formatCounted(tally.rowCount, 'point')} with ${formatCounted(tally.pointCount, 'value')}, ${files === undefined ? slicesText(tally) : shardsText(tally)}` +
      `, ${formatSeconds(seconds)}, ${formatCount(rate)} values/s`,
    ...rejected.reasons.map(({ reason, count }) => `rejected ${count}: ${reason}`),
    ...(conflicts.length === 0
      ? []
      : [
          `left out ${formatCounted(conflicts.length, 'field')} of several types, with their measurements; see the warnings`,
        ]),
    ...(notCarried.length === 0
      ? []
      : [`left out ${formatCounted(notCarried.length, 'definition')}; see the warnings`]),
    ...describeExpired(tally, files !== undefined),
    ...(files === undefined ? [] : fileLines(files)),
    ...describeOpenSlices(openSlices),
  ]
  const lostCount = rejected.count + conflicts.length + tally.expiredShardCount + (files?.damages.length ?? 0)
  const isPartial = lostCount + notCarried.length + openSlices.length > 0
  const summary = {
    lines,
    exitCode: exitCode(openSlices.some(({ cause }) => cause === 'changed') ? 'conflict' : isPartial ? 'partial' : 'ok'),
    document: {
      schema,
      points: tally.pointCount,
      rows: tally.rowCount,
      slices: tally.sliceCount,
      slices_halved: tally.retryCount,
      rejected: rejected.count,
      rejected_by_reason: rejected.reasons,
      elapsed_s: Number(seconds.toFixed(3)),
      points_per_s: rate,
      ...(conflicts.length > 0 && {
        left_out: conflicts.map(({ database, place, types }) => ({ database, field: place, types })),
      }),
      ...(notCarried.length > 0 && { not_carried: notCarried }),
      ...(openSlices.length > 0 && {
        undecided: openSlices.map((slice) => ({
          database: slice.database,
          retention_policy: slice.retentionPolicy,
          range: printMeasurementRange(slice),
          cause: slice.cause,
        })),
      }),
      ...(files !== undefined && {
        files: {
          shards: tally.shardCount,
          unchanged_shards: tally.unchangedShardCount,
          expired_shards: tally.expiredShardCount,
          expired_rows: tally.expiredRowCount,
          kept_passwords: files.keptPasswordCount,
          damages: damageDocuments(files.damages),
        },
      }),
    },
  }
  return withLeftOutViews(summary, leftOutViews)
}

function slicesText({ sliceCount, retryCount }: RunTally): string {
  return formatCounted(sliceCount, 'slice') + (retryCount === 0 ? '' : `, ${retryCount} of the queries repeated`)
}

function shardsText({ shardCount, unchangedShardCount }: RunTally): string {
  return (
    formatCounted(shardCount, 'shard') + (unchangedShardCount === 0 ? '' : ` (${unchangedShardCount} more unchanged)`)
  )
}

function describeExpired({ expiredShardCount, expiredRowCount }: RunTally, isFromFiles: boolean): string[] {
  const expired = [
    ...(expiredShardCount === 0 ? [] : [formatCounted(expiredShardCount, 'shard')]),
    ...(expiredRowCount === 0 ? [] : [formatCounted(expiredRowCount, 'point')]),
  ]
  if (expired.length === 0) return []
  const advice = isFromFiles
    ? '--keep-expired copies them'
    : 'to copy them, increase the duration of the policy on the target, and run the backfill again'
  return [`left out ${expired.join(' and ')} past the duration of the policy; ${advice}`]
}

function fileLines({ damages, keptPasswordCount }: NonNullable<BackfillOutcome['files']>): string[] {
  const users =
    keptPasswordCount === 1 ? '1 user keeps their password' : `${keptPasswordCount} users keep their passwords`
  return [...(keptPasswordCount === 0 ? [] : [users]), ...describeDamages(damages)]
}
