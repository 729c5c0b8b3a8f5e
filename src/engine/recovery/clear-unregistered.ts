/**
 * At a start, deletes what an unfinished flush, merge or drop has left over, and moves all other files that the registry
 * does not know out of the way. It has to be done before anything is written, because new files get the next numbers
 * after the registered ones, and would replace such files.
 */

import { rm } from 'node:fs/promises'
import path from 'node:path'
import { unknownFiles } from '../damage/unknown-files.js'
import type { EngineState } from '../engine-state.js'
import type { FileEntry } from '../registry/file-entry.js'
import type { RemovedFile } from '../registry/registry.js'
import { dataFolderOf } from '../storage/files/data-folder.js'
import { setAside } from '../storage/files/set-aside.js'
import { findUnregistered } from './unregistered-files.js'

export async function clearUnregistered(state: EngineState): Promise<void> {
  const { registry, wal } = state.stores
  const { log } = state.options
  const files: FileEntry[] = []
  for await (const file of registry.files()) files.push(file)
  const removed: RemovedFile[] = []
  for await (const file of registry.removedFiles()) removed.push(file)
  const flushedSequence = await registry.flushedSequence()
  const { leftovers, unknown } = await findUnregistered(dataFolderOf(state.options.dataDir), {
    files,
    removed,
    flushedSequence,
    records: () => wal.stored(flushedSequence),
  })
  for (const name of leftovers) await rm(path.join(dataFolderOf(state.options.dataDir), name), { force: true })
  if (leftovers.length > 0)
    log.info('removed files of unfinished flushes, merges and drops', { files: leftovers.length })
  if (unknown.length > 0) await setUnknownAside(state, unknown)
  if (removed.length > 0) await registry.apply(removed.map(({ id }) => ({ kind: 'forget-removed', id })))
}

async function setUnknownAside({ damages, options }: EngineState, names: readonly string[]): Promise<void> {
  // First the report: after a crash in between, the next start reports the rest.
  await damages.report([await unknownFiles(options.dataDir, names, options.nowNs())])
  for (const name of names) await setAside(options.dataDir, name)
}
