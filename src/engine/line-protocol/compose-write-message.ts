/**
 * Composes the error text for a write that was not stored completely. Several things can be wrong at once, and InfluxDB
 * reports only one: first single dropped points, then points that are too old for the policy, then lines that could not be parsed.
 */

import type { ParsedPoints } from '../domain/points/parsed-points.js'
import type { Refusal } from '../metadata/refusal.js'
import type { WriteOutcome } from '../ports/write-request.js'

const PARTIAL_WRITE = /^partial write: (.*) dropped=(\d+)$/s

/** null when everything is stored. */
export function composeWriteMessage(parsed: ParsedPoints, refusals: readonly Refusal[]): string | null {
  const parseErrors = listErrors(parsed)
  if (parsed.batch.rowCount + parsed.droppedCount === 0) return parseErrors === '' ? null : parseErrors

  const dropped = refusals.filter(({ kind }) => kind !== 'retention')
  const droppedCount = dropped.reduce((sum, { rowCount }) => sum + rowCount, parsed.droppedCount)
  if (droppedCount > 0) return partialWrite(parsed.dropReason || dropped[0].reason, droppedCount)

  const [retention] = refusals
  if (retention !== undefined) return partialWrite(retention.reason, retention.rowCount)
  return parseErrors === '' ? null : partialWrite(parseErrors, 0)
}

/** The outcome of a write that stores nothing because of the refusal in `message`. */
export function refuseAll(pointCount: number, message: string): WriteOutcome {
  return { writtenCount: 0, rejectedCount: pointCount, message: `no point was stored: ${splitMessage(message).reason}` }
}

/** The outcome of a write whose pieces had these two outcomes. */
export function joinOutcomes(earlier: WriteOutcome, later: WriteOutcome): WriteOutcome {
  const writtenCount = earlier.writtenCount + later.writtenCount
  const rejectedCount = earlier.rejectedCount + later.rejectedCount
  const faults = [earlier, later].flatMap(({ message }) => (message === null ? [] : splitMessage(message)))
  if (faults.length === 0) return { writtenCount, rejectedCount, message: null }
  const { reason } = faults.find(({ droppedCount }) => droppedCount > 0) ?? faults[0]
  const droppedCount = faults.reduce((sum, fault) => sum + fault.droppedCount, 0)
  const message = writtenCount + droppedCount === 0 ? reason : partialWrite(reason, droppedCount)
  return { writtenCount, rejectedCount, message }
}

function splitMessage(message: string): { readonly reason: string; readonly droppedCount: number } {
  const [, reason = message, droppedCount = 0] = PARTIAL_WRITE.exec(message) ?? []
  return { reason, droppedCount: Number(droppedCount) }
}

function listErrors({ errors, faultyCount }: ParsedPoints): string {
  const missing = faultyCount - errors.length
  return missing === 0 ? errors.join('\n') : `${errors.join('\n')}\n${missing} more lines could not be parsed`
}

function partialWrite(reason: string, droppedCount: number): string {
  return `partial write: ${reason} dropped=${droppedCount}`
}
