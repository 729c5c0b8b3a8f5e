/** What commands do to the list of repairs, and to the database with their copies. Only repairs change that database. */

import { HyperbyteError } from '../domain/errors.js'
import type { Database, MetaCommand, MetaState } from './meta-state.js'
import {
  afterDrop,
  COPIES_DATABASE,
  copyPolicyOf,
  isRunning,
  type Repair,
  type RepairCommand,
  requireSlice,
  withStep,
} from './repair.js'
import { rowsRemovedBy } from './row-removals.js'

export const COPIES_REFUSAL = `only repairs change the database ${COPIES_DATABASE}; DROP REPAIR removes a copy`

export function repairsOf({ repairs }: MetaState): readonly Repair[] {
  return repairs?.list ?? NO_REPAIRS
}

const NO_REPAIRS: readonly Repair[] = []

export function findRepair(state: MetaState, id: number): Repair | undefined {
  return repairsOf(state).find((repair) => repair.id === id)
}

/** False for a user's own database of that name. */
export function hasCopies(state: MetaState, database: string): boolean {
  return database === COPIES_DATABASE && state.databases.get(database)?.hasCopies === true
}

/** Throws `conflict` when no repair can begin in this database now. */
export function checkNewRepair(state: MetaState, database: string): void {
  if (state.databases.has(COPIES_DATABASE) && !hasCopies(state, COPIES_DATABASE)) {
    const text = `repairs keep their copies in ${COPIES_DATABASE}, and that is the name of another database`
    throw new HyperbyteError('conflict', `${text}; copy it to a new name, and drop it`)
  }
  const other = repairsOf(state).find(
    (each) => each.database === database && isRunning(each) && !(each.isDropped && each.slice === null),
  )
  if (other === undefined) return
  const text = `repair ${other.id} is running in ${database}; wait for it. DROP REPAIR ${other.id} stops it, and drops the copy for undoing it`
  throw new HyperbyteError('conflict', text)
}

export function withRepairCommand(state: MetaState, command: RepairCommand): MetaState {
  const { lastId = 0, list = [] } = state.repairs ?? {}
  if (command.kind === 'advance-repair') {
    const { id, step } = command
    if (findRepair(state, id) === undefined) throw new HyperbyteError('conflict', `repair not found: ${id}`)
    return { ...state, repairs: { lastId, list: list.map((each) => (each.id === id ? withStep(each, step) : each)) } }
  }
  const { repair } = command
  checkNewRepair(state, repair.database)
  if (repair.id <= lastId) throw new HyperbyteError('conflict', 'another repair has just begun; try again')
  if (!state.databases.has(repair.database)) {
    throw new HyperbyteError('database-not-found', `database not found: ${repair.database}`)
  }
  const policy = { ...command.durations, name: copyPolicyOf(repair), durationNs: 0n, replication: 1 }
  const retentionPolicies = [...(state.databases.get(COPIES_DATABASE)?.retentionPolicies ?? []), policy]
  const copies: Database = {
    name: COPIES_DATABASE,
    retentionPolicies,
    defaultRetentionPolicy: policy.name,
    hasCopies: true,
  }
  const databases = new Map(state.databases).set(COPIES_DATABASE, copies)
  return { ...state, databases, repairs: { lastId: repair.id, list: [...list, repair] } }
}

/** Returns the repairs after any other command. Throws `conflict` for one that would harm a repair. */
export function repairsAfter(state: MetaState, command: MetaCommand): readonly Repair[] {
  const list = repairsOf(state)
  if (command.kind === 'remove-rows' && command.repair) {
    requireSlice(findRepair(state, command.repair.id), command.repair.runId)
    return list
  }
  const rows = command.kind === 'remove-rows' ? null : rowsRemovedBy(command)
  if (rows === null) {
    const isGrant = command.kind === 'grant' || command.kind === 'revoke'
    if (!isGrant && 'database' in command && hasCopies(state, command.database)) {
      throw new HyperbyteError('conflict', COPIES_REFUSAL)
    }
    return list
  }
  if (!hasCopies(state, rows.database)) return list.map((repair) => afterDrop(repair, rows))
  const isHit = (repair: Repair): boolean =>
    rows.retentionPolicy === '' || rows.retentionPolicy === copyPolicyOf(repair)
  const needy = list.find(
    (repair) => isHit(repair) && isRunning(repair) && (!repair.isDropped || repair.slice !== null),
  )
  if (needy === undefined) return list.filter((repair) => !isHit(repair))
  throw new HyperbyteError('conflict', `repair ${needy.id} still needs its copy; use DROP REPAIR ${needy.id}`)
}
