/**
 * A small model of the buckets, mappings and tokens of InfluxDB 2.x, with the rules of docs/reference/buckets.md for stored names.
 * It shares no code with `src`.
 */

export interface ModelBucket {
  readonly id: string
  name: string
  isRenamed: boolean
  /** The server chooses it. */
  readonly database: string
  /** Each point has its time as its value. */
  readonly points: Set<number>
}

export interface ModelMapping {
  readonly id: string
  readonly database: string
  readonly policy: string
  readonly bucket: ModelBucket
  isDefault: boolean
}

export interface ModelToken {
  readonly id: string
  readonly value: string
  readonly reads: readonly ModelBucket[]
  readonly writes: readonly ModelBucket[]
  isRevoked: boolean
}

export class BucketModel {
  /** Both lists are in order of creation. */
  buckets: ModelBucket[] = []
  mappings: ModelMapping[] = []
  readonly tokens: ModelToken[] = []

  /** As Flux and `/api/v2` find it. A bucket that was never renamed also answers to its stored names. */
  find(name: string): ModelBucket | undefined {
    const stored = this.#storedAs(name)
    const isKept = stored !== undefined && (!stored.isRenamed || stored.name === stored.database)
    return this.buckets.find((each) => each.name === name) ?? (isKept ? stored : undefined)
  }

  /** As clients of 1.x find it. `policy` '' means the default. */
  resolve(database: string, policy: string): ModelBucket | undefined {
    const stored = this.buckets.find((each) => each.database === database)
    if (stored !== undefined && (policy === '' || policy === 'autogen')) return stored
    const mapped = this.mappings.filter((each) => each.database === database)
    const named = this.buckets.filter(({ name }) => name.split('/')[0] === database)
    if (policy === '') {
      const chosen = mapped.find(({ isDefault }) => isDefault) ?? mapped[0]
      // An older bucket `x/autogen` keeps the name of `x`.
      const plain = this.resolve(database, 'autogen')
      return chosen?.bucket ?? (plain?.name === database ? plain : undefined)
    }
    const isNamed = ({ name }: ModelBucket) =>
      (name.includes('/') ? name : `${name}/autogen`) === `${database}/${policy}`
    return mapped.find((each) => each.policy === policy)?.bucket ?? named.find(isNamed)
  }

  /** Whether a new bucket, or `own`, may get the name. */
  isFree(name: string, own?: ModelBucket): boolean {
    return [this.buckets.find((each) => each.name === name), this.#storedAs(name)].every(
      (each) => !each || each === own,
    )
  }

  mayMap({ database, policy, bucket, isDefault }: Omit<ModelMapping, 'id'>): boolean {
    const stored = this.buckets.find((each) => each.database === database)
    if (stored !== undefined && stored !== bucket && (policy === 'autogen' || isDefault)) return false
    return !this.mappings.some((each) => each.database === database && each.policy === policy)
  }

  map(mapping: ModelMapping): void {
    const siblings = this.mappings.filter(({ database }) => database === mapping.database)
    mapping.isDefault ||= siblings.length === 0 && this.buckets.every(({ database }) => database !== mapping.database)
    if (mapping.isDefault) for (const sibling of siblings) sibling.isDefault = false
    this.mappings.push(mapping)
  }

  drop(bucket: ModelBucket): void {
    this.buckets = this.buckets.filter((each) => each !== bucket)
    this.mappings = this.mappings.filter((each) => each.bucket !== bucket)
  }

  #storedAs(name: string): ModelBucket | undefined {
    return this.buckets.find(({ database }) => name === database || name === `${database}/autogen`)
  }
}
