/** Gives up a move. The source takes changes again, and the target loses its copy. Both must never take changes at once. */

import { ClientError } from '../../client/client-error.js'
import type { HttpClient } from '../../client/http-client.js'
import type { MoveRecord } from './move-record.js'
import { readDocument, takeStep } from './move-server.js'

export interface MoveAbort {
  readonly source: HttpClient
  readonly target: HttpClient
  readonly record: MoveRecord | null
  /** The operator accepts that changes which only the target has taken stay there. */
  readonly isForced: boolean
  readonly signal: AbortSignal
}

/** Returns why the target is not empty again, or null. Throws `conflict`. */
export async function abortMove({ source, target, record, isForced, signal }: MoveAbort): Promise<string | null> {
  const { instance, mark } = await readDocument(source, 'report', signal)
  const facts = record?.facts
  if (facts !== undefined && facts.instances.source !== instance)
    throw new ClientError('conflict', 'the move in --state has another source', { hint: 'check --source and --state' })
  const mayBeOpen = facts?.stage === 'opening' || facts?.stage === 'done'
  const isUnknown = mark?.phase === 'retired' && mark.id !== facts?.id
  if ((mayBeOpen || isUnknown) && !isForced) {
    const text = mayBeOpen ? 'the move has cut over' : '--state does not have this move, which may have cut over'
    throw new ClientError('conflict', `${text}, so the target may have changes that the source lacks`, {
      hint: 'to go back without those changes, stop the target and add --force',
    })
  }
  // First, so that no later run installs metadata for a source that has changed.
  record?.remove()
  if (mark?.phase === 'paused' || mark?.phase === 'retired')
    await takeStep(source, { kind: 'release', id: mark.id, peer: '' }, signal)
  if (mayBeOpen) return 'it keeps all that it has'
  return await emptyTarget(target, facts?.id, signal).catch((error: Error) => error.message)
}

async function emptyTarget(target: HttpClient, ownId: string | undefined, signal: AbortSignal) {
  await target.ping()
  const { mark, counts } = await readDocument(target, 'report', signal)
  if (mark === null) return counts.database === 0 ? null : 'it keeps all that it has'
  if (mark.phase !== 'filling') return "it has the source's logins, and takes no changes"
  if (ownId !== undefined && mark.id !== ownId) return 'it takes part in another move'
  await takeStep(target, { kind: 'lay-out', ...mark, layout: [] }, signal)
  await takeStep(target, { kind: 'release', ...mark }, signal)
  return null
}
