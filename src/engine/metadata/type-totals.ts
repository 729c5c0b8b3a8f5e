/** Counts the runs of a database's field types, and the fields of their distinct schemas. */

import type { Schema, TypeRun } from '../domain/type-run.js'

export class TypeTotals {
  runCount = 0
  dormantCount = 0
  fieldCount = 0
  readonly #useCounts = new Map<Schema, number>()

  /** The run's schema must not change until `remove`. */
  add(run: TypeRun): void {
    this.#count(run, 1)
  }

  remove(run: TypeRun): void {
    this.#count(run, -1)
  }

  #count({ fields, isDormant }: TypeRun, step: 1 | -1): void {
    this.runCount += step
    if (isDormant) this.dormantCount += step
    const before = this.#useCounts.get(fields) ?? 0
    if (before + step === 0) this.#useCounts.delete(fields)
    else this.#useCounts.set(fields, before + step)
    if (before === 0 || before + step === 0) this.fieldCount += step * fields.size
  }
}
