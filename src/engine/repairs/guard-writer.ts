/** What other statements owe to repairs: a DROP ends the repair of its points, an undo learns of deletes, and only repairs change their copies. */

import { HyperbyteError } from '../domain/errors.ts'
import type { RemovedRows } from '../metadata/removed-rows.ts'
import { isEndedBy } from '../metadata/repair.ts'
import { COPIES_REFUSAL, hasCopies, repairsOf } from '../metadata/repair-changes.ts'
import { allRowsOf } from '../metadata/row-removals.ts'
import { rowsOfGroup } from '../mutations/row-deletions.ts'
import type { RowStore } from '../state/row-store.ts'
import { numberedGroupOf } from '../write/catalog-writers.ts'
import { recordDelete } from './later-deletes.ts'
import type { RepairJobs } from './repair-jobs.ts'
import type { RepairDependencies } from './repair-parts.ts'

export function guardWriter({ state, rows: { writer } }: RepairDependencies, jobs: RepairJobs): RowStore['writer'] {
  const refuseCopies = (database: string): void => {
    if (hasCopies(state.meta, database)) throw new HyperbyteError('conflict', COPIES_REFUSAL)
  }
  /** First, so that a slice does not write the dropped rows again. */
  const noteDrop = async (rows: RemovedRows): Promise<void> => {
    refuseCopies(rows.database)
    for (const repair of repairsOf(state.meta)) {
      if (isEndedBy(repair, rows))
        await writer.applyMeta({ kind: 'advance-repair', id: repair.id, step: { kind: 'note-drop', rows } })
    }
  }
  return {
    numberShardGroups: () => writer.numberShardGroups(),
    applyMeta: async (command) => {
      await writer.applyMeta(command)
      if (command.kind !== 'drop-database') return
      // After a failure, the leader drops them in its next turn.
      for (const repair of repairsOf(state.meta))
        if (repair.database === command.name) await jobs.dropCopy(repair).catch(() => {})
    },
    dropMeasurement: async (database, measurement, retentionPolicy = '') => {
      await noteDrop({ ...allRowsOf(database), retentionPolicy, measurement })
      await writer.dropMeasurement(database, measurement, retentionPolicy)
    },
    deleteExpired: writer.deleteExpired,
    deleteRows: async (deletions, everywhere) => {
      if (state.meta.repairs?.list.length)
        refuseCopies(deletions[0]?.database ?? (state.options.consensus ? everywhere().database : ''))
      await writer.deleteRows(deletions, everywhere)
    },
    dropShard: async (id) => {
      const group = numberedGroupOf(state, Number(id))
      if (group !== undefined) await noteDrop(rowsOfGroup(group))
      await writer.dropShard(id)
    },
  }
}

/**
 * For the statements of clients. Each delete ends the database's delete mark, and limits the undo of its repairs. A view deletes its rows
 * only to compute them again, which does neither.
 */
export function recordingDeletes<Writer extends RowStore['writer']>(deps: RepairDependencies, writer: Writer): Writer {
  const { state } = deps
  const endMark = async (database: string): Promise<void> => {
    if (state.database(database)?.deleteMark !== undefined)
      await writer.applyMeta({ kind: 'set-delete-mark', database, mark: null })
  }
  const record = async (rows: RemovedRows): Promise<void> => {
    await endMark(rows.database)
    await recordDelete(deps, rows)
  }
  return {
    ...writer,
    applyMeta: async (command) => {
      await writer.applyMeta(command)
      if (command.kind === 'drop-retention-policy')
        await record({ ...allRowsOf(command.database), retentionPolicy: command.name })
    },
    dropMeasurement: async (database, measurement, retentionPolicy = '') => {
      await writer.dropMeasurement(database, measurement, retentionPolicy)
      await record({ ...allRowsOf(database), retentionPolicy, measurement })
    },
    deleteRows: async (deletions, everywhere) => {
      await writer.deleteRows(deletions, everywhere)
      // Other nodes may have series that this one has not found.
      if (state.options.consensus) await endMark(everywhere().database)
      else if (deletions.length > 0) await endMark(deletions[0].database)
      if (repairsOf(state.meta).length > 0) await recordDelete(deps, everywhere())
    },
    dropShard: async (id) => {
      const group = numberedGroupOf(state, Number(id))
      await writer.dropShard(id)
      if (group !== undefined) await record(rowsOfGroup(group))
    },
  }
}
