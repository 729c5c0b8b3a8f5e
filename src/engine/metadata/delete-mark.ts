/**
 * A database's *delete mark* is a random text that lasts until a client next deletes, drops or repairs points there. A backfill notes it
 * before it writes. If it finds the same mark after an interruption, the values that the target lacks were never written, so it may add them.
 *
 * Only a backfill sets a mark, so a delete costs a change of the metadata at most once for each backfill.
 */

import { withEntry } from '../domain/collections/layered-map.ts'
import type { MetaState, SetDeleteMark } from './meta-state.ts'
import { isRunning } from './repair.ts'

export function withDeleteMark(state: MetaState, { database, mark }: Omit<SetDeleteMark, 'kind'>): MetaState {
  const found = state.databases.get(database)
  if (found === undefined) return state
  const { deleteMark, ...unmarked } = found
  const isRepaired = state.repairs?.list.some((repair) => repair.database === database && isRunning(repair))
  if (mark === null ? deleteMark === undefined : deleteMark !== undefined || isRepaired) return state
  const next = mark === null ? unmarked : { ...unmarked, deleteMark: mark }
  return { ...state, databases: withEntry(state.databases, database, next) }
}
