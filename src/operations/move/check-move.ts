/** Decides whether two servers can begin a move, or go on with the one in the state directory. Pure. */

import { ClientError } from '../../client/client-error.ts'
import type { ServerReport } from '../../client/documents/move-documents.ts'
import type { MoveFacts } from './move-record.ts'

export type Reports = Record<'source' | 'target', ServerReport>

/** `facts` is null for a new move. Throws `conflict`. */
export function checkMove({ source, target }: Reports, facts: MoveFacts | null): void {
  if (source.instance === target.instance) refuse('the source and the target are the same server', 'check --to')
  for (const [side, { instance, mark }] of Object.entries({ source, target })) {
    if (facts !== null && instance !== facts.instances[side as keyof Reports])
      refuse(`the move in --state has another ${side}`, 'check the addresses, or name a new directory with --state')
    if (mark !== null && mark.id !== facts?.id) {
      refuse(
        `the ${side} takes part in another move, with ${mark.peer}`,
        'resume that move with its --state; if that directory is lost, cancel the move with --abort, and begin again',
      )
    }
  }
  if (facts !== null && facts.stage !== 'copying') return
  if (source.hasClickHouse && !target.hasClickHouse)
    refuse(
      'the source is on ClickHouse, and the target is not',
      'swap --source and --to; hyperbyte backfill run copies this way',
    )
  if (source.hasClickHouse) refuse('a source on ClickHouse has no change feed', 'copy it with hyperbyte backfill run')
  if (target.mark === null && target.counts.database > 0)
    refuse('the target has databases', 'start it with an empty data directory and a new clickhouse.database')
  // The target gets the source's metadata.
  const needsLogin = ({ authSetting }: ServerReport) => authSetting ?? source.needsLogins
  if (target.authSetting === null && !needsLogin(target) && !needsLogin(source) && source.counts.token > 0)
    refuse(
      'the source has tokens that it does not check',
      'set http.auth-enabled = false on the target too, and restart it',
    )
  if (needsLogin(source) === needsLogin(target)) return
  const [locked, open] = needsLogin(source) ? ['source', 'target'] : ['target', 'source']
  refuse(
    `the ${locked} needs logins, and the ${open} does not`,
    `set http.auth-enabled = ${needsLogin(source)} on the target, and restart it`,
  )
}

function refuse(text: string, hint: string): never {
  throw new ClientError('conflict', text, { hint })
}
