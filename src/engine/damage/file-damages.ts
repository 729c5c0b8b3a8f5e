/**
 * Keeps missing and damaged files in the list of damages. The code that reads files reports them here. When an operator accepts
 * the loss of a file, the registry forgets the file.
 */

import type { EngineState } from '../engine-state.js'
import { type FileEntry, isCold } from '../registry/file-entry.js'
import type { RowDeletions } from '../row-deletions.js'
import { unlessDamage } from '../storage/cold/cold-objects.js'
import { setAside } from '../storage/files/set-aside.js'
import type { FileFault, FileFaults } from '../storage/files/stored-files.js'
import { type Damage, isFileDamage } from './damage.js'
import type { DamageBook } from './damage-book.js'

export interface FaultyFile {
  readonly file: FileEntry
  readonly fault: FileFault
}

export class FileDamages implements FileFaults {
  readonly #book: DamageBook
  readonly #logFault: (action: string, error: unknown) => void
  /** Files that are no damage any more. They are collected first, because a drop may report thousands at once. */
  #overIds = new Set<number>()

  constructor(book: DamageBook, logFault: (action: string, error: unknown) => void) {
    this.#book = book
    this.#logFault = logFault
  }

  readonly isFaulty = ({ id }: FileEntry): boolean => this.#book.hasFile(id)

  found(file: FileEntry, fault: FileFault): void {
    void this.report([{ file, fault }])
  }

  over({ id }: FileEntry): void {
    this.#overIds.add(id)
    if (this.#overIds.size > 1) return
    queueMicrotask(() => {
      const ids = this.#overIds
      this.#overIds = new Set()
      void this.#keep(this.#book.close((damage) => isFileDamage(damage) && ids.has(damage.fileId)))
    })
  }

  /** If the disk refuses the write, the damage is in the list until the process ends. The next start finds it again. */
  async report(found: readonly FaultyFile[]): Promise<void> {
    const damages = found.map(({ file, fault }) => {
      const { id: fileId, table, path, rowCount } = file
      return { ...fault, fileId, table, path, rowCount }
    })
    await this.#keep(this.#book.report(damages))
  }

  /** Removes the damages of all other files: the registry no longer has them. */
  async forgetOthers(files: readonly FileEntry[]): Promise<void> {
    const ids = new Set(files.map(({ id }) => id))
    await this.#keep(this.#book.close((damage) => isFileDamage(damage) && !ids.has(damage.fileId)))
  }

  async #keep(kept: Promise<unknown>): Promise<void> {
    await kept.catch((error) => this.#logFault('save the list of damaged files', error))
  }
}

/** An accepted loss. `setAside`: the new place of a damaged file; null when there was no file to move. */
export type AcceptedDamage = Damage & { readonly setAside: string | null }

/**
 * Accepts the loss of these rows, so that queries answer without them. Files that are back in the meantime stay. Throws
 * `no-space` when the disk refuses the write, and `unavailable` when the bucket of a cold file does not respond.
 */
export async function acceptDamages(
  state: EngineState,
  deletions: Pick<RowDeletions, 'forgetNamesOf'>,
  ids: ReadonlySet<number>,
): Promise<readonly AcceptedDamage[]> {
  await lookAgain(state, ids)
  return await state.commits.takeTurn(async () => {
    const fileIds = fileIdsOf(state, ids)
    // Hide the files first: otherwise a running query could report them again.
    const removal = state.storage.giveUp(({ id }) => fileIds.has(id))
    const woken = removal.removed.flatMap(({ table, minNs, maxNs }) =>
      state.changedBuckets.noteRange(table, { startNs: minNs, endNs: maxNs + 1n }, 'lost'),
    )
    const outcome: AcceptedDamage[] = []
    try {
      // The registry forgets the files last. After a crash in between, the next start reports them as missing again, so that no
      // loss stays unnoticed.
      const accepted = await state.damages.accept(ids)
      for (const damage of accepted)
        outcome.push({ ...damage, setAside: await moveDamaged(state, damage, removal.removed) })
    } finally {
      // A damaged object does not become garbage: an operator may still need its rows.
      const removed = removal.removed.map(({ cold: _, ...file }) => file)
      const forgotten = await deletions.forgetNamesOf(removal.removed)
      await state.commits.recordInTurn({ ...removal, removed }, [...woken, ...forgotten])
    }
    for (const { id, text, rowCount } of outcome) {
      state.options.log.warn(`accepted as lost: ${text}`, { damage: id, rows: rowCount })
    }
    return outcome
  })
}

async function lookAgain(state: EngineState, ids: ReadonlySet<number>): Promise<void> {
  const fileIds = fileIdsOf(state, ids)
  for (const { files } of state.storage.tables()) {
    for (const file of files) {
      if (!fileIds.has(file.id)) continue
      // A bucket that is away does not tell whether the file is back.
      if (isCold(file)) await state.storage.files.checkCold(file).catch(unlessDamage)
      else await state.storage.files.isIntact(file)
      await new Promise((resolve) => setImmediate(resolve))
    }
  }
}

function fileIdsOf({ damages }: EngineState, ids: ReadonlySet<number>): ReadonlySet<number> {
  const chosen = damages.list().filter((damage) => ids.has(damage.id))
  return new Set(chosen.filter(isFileDamage).map(({ fileId }) => fileId))
}

async function moveDamaged(state: EngineState, damage: Damage, files: readonly FileEntry[]): Promise<string | null> {
  if (damage.kind !== 'damaged-file') return null
  const cold = files.find(({ id }) => id === damage.fileId)?.cold
  if (cold !== undefined) return `${state.options.tier!.store.location}/${cold.key}`
  try {
    return await setAside(state.options.dataDir, damage.path)
  } catch (error) {
    // The operator may have moved the file already, for example to free disk space.
    state.logFault(`move the damaged file ${damage.path} away`, error)
    return null
  }
}
