/** Gives up a move, so that the source accepts changes again. The target is emptied or closed first, because only one of them may take changes. */

import { ClientError } from '../../client/client-error.ts'
import type { ServerReport } from '../../client/documents/move-documents.ts'
import type { HttpClient } from '../../client/http-client.ts'
import type { MoveRecord } from './move-record.ts'
import { readDocument, takeStep, withEitherLogin } from './move-server.ts'

export interface MoveAbort extends Record<'source' | 'target' | 'heir', HttpClient> {
  /** Null when the state directory is lost. */
  readonly record: MoveRecord | null
  /** The operator accepts that changes which only the target has taken stay there. */
  readonly isForced: boolean
  readonly signal: AbortSignal
}

export type TargetFate = 'emptied' | 'closed' | 'untouched'

const CLOSING_MS_MAX = 30_000

/** Without `isForced`, it throws unless the target shows that it has not cut over. */
export async function abortMove(abort: MoveAbort): Promise<TargetFate> {
  const { source, record, isForced, signal } = abort
  const { instance, mark } = await readDocument(source, 'report', signal)
  if (record !== null && record.facts.instances.source !== instance)
    throw new ClientError('conflict', 'the move in --state has another source', { hint: 'check --source and --state' })
  const found = await findTarget(abort).catch((error) => (isForced ? null : Promise.reject(error)))
  const targetMark = found?.report.mark ?? null
  const id = mark?.id ?? record?.facts.id ?? targetMark?.id
  const isClosed = targetMark !== null && targetMark.id === id
  const isSourceClosed = mark?.phase === 'paused' || mark?.phase === 'retired'
  // The step that opens the target may still be under way.
  const mayBeOpen = !isClosed || record?.facts.stage === 'opening'
  if (isSourceClosed && mayBeOpen && !isForced) {
    throw new ClientError('conflict', 'the move has cut over, so the target may have changes that the source lacks', {
      hint: 'to go back without those changes, add --force',
    })
  }
  let fate: TargetFate = isClosed ? 'closed' : 'untouched'
  if (found !== null && id !== undefined) {
    const step = { id, peer: source.name }
    if (isClosed && targetMark.phase === 'filling') {
      await takeStep(found.client, { kind: 'lay-out', ...step, layout: [] }, signal)
      fate = 'emptied'
    } else if (isSourceClosed && record !== null && targetMark === null) {
      await takeStep(found.client, { kind: 'pause', leaseMs: CLOSING_MS_MAX, ...step }, signal)
      for (const kind of ['commit', 'retire'] as const) await takeStep(found.client, { kind, ...step }, signal)
      fate = 'closed'
    }
  }
  // Before the source changes, so that no later run installs its metadata.
  record?.remove()
  // Without a mark, the source may still have the lease of a killed run.
  if (id !== undefined && (isSourceClosed || mark === null))
    await takeStep(source, { kind: 'release', id, peer: '' }, signal)
  if (fate === 'emptied') await takeStep(found!.client, { kind: 'release', ...targetMark! }, signal)
  return fate
}

async function findTarget({
  target,
  heir,
  record,
  signal,
}: MoveAbort): Promise<{ client: HttpClient; report: ServerReport }> {
  await target.ping().catch((cause) => {
    const hint = 'check --to; if the target is down for good, add --force'
    throw new ClientError('unreachable', cause.message, { hint, cause })
  })
  const found = await withEitherLogin([target, heir], async (client) => ({
    client,
    report: await readDocument(client, 'report', signal),
  }))
  if (record === null || record.facts.instances.target === found.report.instance) return found
  const hint = 'check --to; if the target is gone for good, add --force'
  throw new ClientError('conflict', 'the move in --state has another target', { hint })
}
