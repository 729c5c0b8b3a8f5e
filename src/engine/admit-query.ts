/**
 * Decides whether a query may run on this node. In a cluster a plain read may be stale. A node catches up before anything else that
 * depends on its own state: a change, a copy, a read at quorum, and a refusal for lack of privileges.
 */

import { type Consistency, silentNodesWarning } from './domain/consistency.js'
import { HyperbyteError } from './domain/errors.js'
import type { EndSignal } from './domain/work/ending.js'
import type { Statement } from './influxql/ast.js'
import type { QueryRequest } from './query/catalog.js'
import { reasonOfEnd } from './query/pace.js'
import type { ResultMessage } from './query/result.js'
import { isWritingStatement } from './query/run-meta-statement.js'
import type { Agreement, CatchUpScope } from './replica/agreement.js'

export type QueryAgreement = Pick<Agreement, 'checkQuery' | 'catchUp' | 'readConsistency'>

/** They need no rows. On a full disk, they make the room that a node needs to get the rows that it lacks. */
const DROPS: ReadonlySet<Statement['kind']> = new Set(['drop-database', 'drop-retention-policy', 'drop-measurement'])

const SCOPE_OF_READ = {
  one: null,
  quorum: 'confirmed-rows',
  all: 'all-rows',
} as const satisfies Record<Consistency, CatchUpScope | null>

/** Throws `unavailable` and `forbidden`. */
export async function admitInCluster(
  agreement: QueryAgreement,
  statements: readonly Statement[],
  { authorizer, database }: QueryRequest,
): Promise<void> {
  agreement.checkQuery({ needsRows: !isAllDrops(statements) })
  try {
    authorizer?.checkStatements(statements, database)
  } catch {
    await agreement.catchUp('metadata', 'a check of privileges')
    authorizer?.checkStatements(statements, database)
  }
}

export interface Admission {
  /** Why the node has not caught up. It is the error of the first statement that `needsProof`. */
  readonly doubt: HyperbyteError | null
  /** For each SELECT. */
  readonly warnings: readonly ResultMessage[]
}

export const ADMITTED: Admission = { doubt: null, warnings: [] }

/** Catches up as far as the statements need it. Throws for a read at quorum, and `forbidden` when the user has lost a privilege meanwhile. */
export async function catchUpFor(
  agreement: QueryAgreement,
  statements: readonly Statement[],
  { authorizer, database, consistency = agreement.readConsistency, onSilentNodes }: QueryRequest,
  signal: EndSignal,
): Promise<Admission> {
  const isRead = statements.some((statement) => !needsProof(statement))
  const readScope = isRead ? SCOPE_OF_READ[consistency] : null
  const isCopy = statements.some(isInto)
  const scope = isCopy ? 'all-rows' : (readScope ?? (statements.some(needsProof) ? 'metadata' : null))
  if (scope === null) return ADMITTED
  const purpose = isCopy ? 'a copy' : readScope === null ? 'this change' : `a read with consistency=${consistency}`
  let silent: readonly number[]
  try {
    silent = await untilEnd(agreement.catchUp(scope, purpose), signal)
  } catch (error) {
    if (readScope !== null || !(error instanceof HyperbyteError)) throw error
    return { doubt: error, warnings: [] }
  }
  authorizer?.checkStatements(statements, database)
  if (scope !== 'all-rows' || silent.length === 0) return ADMITTED
  onSilentNodes?.(silent)
  const text = silentNodesWarning(silent.join(', '))
  return { doubt: null, warnings: [{ level: 'warning', text }] }
}

/** Whether the statement changes the cluster, or finds that there is nothing to change. */
export function needsProof(statement: Statement): boolean {
  if (statement.kind === 'select') return isInto(statement)
  return statement.kind !== 'explain' && statement.kind !== 'kill-query' && isWritingStatement(statement)
}

export function isInto(statement: Statement): boolean {
  return statement.kind === 'select' && statement.target !== null
}

function isAllDrops(statements: readonly Statement[]): boolean {
  return statements.every(({ kind }) => DROPS.has(kind))
}

function untilEnd<T>(work: Promise<T>, signal: EndSignal): Promise<T> {
  return new Promise((resolve, reject) => {
    const end = (): void => reject(reasonOfEnd(signal))
    if (signal.aborted) end()
    signal.addEventListener('abort', end)
    work.then(resolve, reject).finally(() => signal.removeEventListener('abort', end))
  })
}
