/**
 * Well-formed points that may not be stored. InfluxDB counts all of them and names one reason: first a fault of a series key,
 * then a fault of a field.
 */

export type DropStage = 'key' | 'field'

const STAGES: readonly DropStage[] = ['key', 'field']

export function describeNotUtf8(field: string): string {
  return `the string of the field ${JSON.stringify(field)} is not UTF-8; convert it`
}

export class PointDrops {
  #count = 0
  readonly #reasons = new Map<DropStage, string>()

  get count(): number {
    return this.#count
  }

  /** The reason for the client; '' when no point was dropped. */
  get reason(): string {
    for (const stage of STAGES) {
      const reason = this.#reasons.get(stage)
      if (reason !== undefined) return reason
    }
    return ''
  }

  add(stage: DropStage, reason: string): void {
    this.#count++
    if (!this.#reasons.has(stage)) this.#reasons.set(stage, reason)
  }

  /** Counts more points with the reason that was added last. */
  addCount(count: number): void {
    this.#count += count
  }
}
