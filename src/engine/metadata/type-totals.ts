/** Adds up the runs of a database's field types. A schema that several runs share counts once. */

import type { Schema, TypeRun } from '../domain/type-run.js'
import { OBJECT_BYTES } from './footprint.js'
import { schemaBytes } from './schemas.js'

export class TypeTotals {
  dormantCount = 0
  /** See footprint.ts. */
  byteCount = 0
  readonly #useCounts = new Map<Schema, number>()

  /** The run's schema must not change until `remove`. */
  add(run: TypeRun): void {
    this.#count(run, 1)
  }

  remove(run: TypeRun): void {
    this.#count(run, -1)
  }

  countTable(step: 1 | -1): void {
    this.byteCount += step * OBJECT_BYTES.table
  }

  #count({ fields, isDormant }: TypeRun, step: 1 | -1): void {
    this.byteCount += step * OBJECT_BYTES.typeRun
    if (isDormant) this.dormantCount += step
    const before = this.#useCounts.get(fields) ?? 0
    if (before + step === 0) this.#useCounts.delete(fields)
    else this.#useCounts.set(fields, before + step)
    if (before === 0 || before + step === 0) this.byteCount += step * schemaBytes(fields)
  }
}
