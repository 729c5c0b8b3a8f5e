/** What commands do to the list of repairs, and to the database with their copies. Only repairs change that database. */

import { HyperbyteError } from '../domain/errors.ts'
import type { Database, MetaCommand, MetaState } from './meta-state.ts'
import {
  afterDrop,
  COPIES_DATABASE,
  copyPolicyOf,
  isRunning,
  isUndoable,
  type Repair,
  type RepairCommand,
  type RepairStep,
  repairIdOf,
  requireSlice,
  withStep,
} from './repair.ts'
import { rowsRemovedBy } from './row-removals.ts'
import type { ShardDurations } from './shard-durations.ts'

export const COPIES_REFUSAL = `only repairs change the database ${COPIES_DATABASE}; DROP REPAIR removes a copy`

export function repairsOf({ repairs }: MetaState): readonly Repair[] {
  return repairs?.list ?? NO_REPAIRS
}

const NO_REPAIRS: readonly Repair[] = []

export function findRepair(state: MetaState, id: number): Repair | undefined {
  return repairsOf(state).find((repair) => repair.id === id)
}

/** A rollup rests while a repair changes both its raw points and its buckets, which do not fit together until the end. */
export function isBeingRepaired(state: MetaState, database: string, rollup: string): boolean {
  const hasBuckets = ({ stages = [] }: Repair) =>
    stages.some(({ kind, policy }) => kind === 'buckets' && policy === rollup)
  return repairsOf(state).some((repair) => repair.database === database && isRunning(repair) && hasBuckets(repair))
}

/** The running UNDO REPAIR that reads the journals of this repair. */
export function runningUndoOf(state: MetaState, id: number): Repair | undefined {
  return repairsOf(state).find((each) => each.undoneId === id && isRunning(each) && !each.isDropped)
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
  const text = `repair ${other.id} is running in ${database}; wait for it, or end it with STOP REPAIR ${other.id}`
  throw new HyperbyteError('conflict', text)
}

export function withRepairCommand(state: MetaState, command: RepairCommand): MetaState {
  const { lastId = 0, list = [] } = state.repairs ?? {}
  if (command.kind === 'advance-repair') return withAdvance(state, command.id, command.step)
  const { repair } = command
  checkNewRepair(state, repair.database)
  if (repair.id <= lastId) throw new HyperbyteError('conflict', 'another repair has just begun; try again')
  if (!state.databases.has(repair.database)) {
    throw new HyperbyteError('database-not-found', `database not found: ${repair.database}`)
  }
  if (repair.undoneId !== undefined && !list.some((each) => each.id === repair.undoneId && isUndoable(each))) {
    throw new HyperbyteError('conflict', `repair ${repair.undoneId} has just been dropped or undone`)
  }
  return {
    ...withCopyPolicy(state, copyPolicyOf(repair), command.durations),
    repairs: { lastId: repair.id, list: [...list, repair] },
  }
}

function withAdvance(state: MetaState, id: number, step: RepairStep): MetaState {
  const repair = findRepair(state, id)
  if (repair === undefined) throw new HyperbyteError('conflict', `repair not found: ${id}`)
  if (step.kind === 'add-journal') return repair.isDropped ? state : withCopyPolicy(state, step.name, step.durations)
  if (step.kind === 'drop') refuseWhileUndoing(state, id)
  const undoneId = step.kind === 'end' && repair.stop === null ? repair.undoneId : undefined
  const list = repairsOf(state).map((each): Repair => {
    if (each.id === undoneId) return { isUndone: true, ...each }
    return each.id === id ? withStep(each, step) : each
  })
  return { ...state, repairs: { ...state.repairs!, list } }
}

function refuseWhileUndoing(state: MetaState, id: number): void {
  const undo = runningUndoOf(state, id)
  if (undo)
    throw new HyperbyteError(
      'conflict',
      `repair ${id} is being undone; wait for that, or end it with STOP REPAIR ${undo.id}`,
    )
}

/** The newest copy is the default policy. */
function withCopyPolicy(state: MetaState, name: string, durations: ShardDurations): MetaState {
  const { retentionPolicies = [], defaultRetentionPolicy = name } = state.databases.get(COPIES_DATABASE) ?? {}
  if (retentionPolicies.some((policy) => policy.name === name)) return state
  const copies: Database = {
    name: COPIES_DATABASE,
    retentionPolicies: [...retentionPolicies, { ...durations, name, durationNs: 0n, replication: 1 }],
    defaultRetentionPolicy: name === String(repairIdOf(name)) ? name : defaultRetentionPolicy,
    hasCopies: true,
  }
  return { ...state, databases: new Map(state.databases).set(COPIES_DATABASE, copies) }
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
    rows.retentionPolicy === '' || repairIdOf(rows.retentionPolicy) === repair.id
  for (const { id } of list.filter(isHit)) refuseWhileUndoing(state, id)
  const needy = list.find(
    (repair) => isHit(repair) && isRunning(repair) && (!repair.isDropped || repair.slice !== null),
  )
  if (needy === undefined) return list.filter((repair) => !isHit(repair))
  throw new HyperbyteError(
    'conflict',
    `repair ${needy.id} still needs its copy of the original points; use DROP REPAIR ${needy.id}`,
  )
}

/** The repairs of the same database that came after this one and are in force, newest first. */
export function laterRepairs(state: MetaState, { id, database }: Repair): Repair[] {
  return repairsOf(state)
    .filter((each) => each.database === database && each.id > id && isUndoable(each))
    .reverse()
}
