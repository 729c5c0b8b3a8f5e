/** Passes the changes of statements through the pauses, so that a move can refuse them and wait for their end. */

import type { Changer } from '../metadata/move-mark.js'
import type { CatalogWriter } from '../query/catalog.js'
import type { WritePauses } from './write-pauses.js'

/** `remover` is whom a removal of rows counts as. Its `writeRows` must ask the pauses itself. */
export function admittingWriter(writer: CatalogWriter, pauses: WritePauses, remover: Changer): CatalogWriter {
  return {
    ...writer,
    applyMeta: (command) => pauses.admitChange('client', () => writer.applyMeta(command)),
    dropMeasurement: (...names) => pauses.admitChange(remover, () => writer.dropMeasurement(...names)),
    deleteRows: (...rows) => pauses.admitChange(remover, () => writer.deleteRows(...rows)),
    dropShard: (id) => pauses.admitChange(remover, () => writer.dropShard(id)),
  }
}
