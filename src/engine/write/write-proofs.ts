/**
 * A node of a cluster may be behind. So it proves that it is current before it refuses points for good, and before it gives a field its
 * type. A write of known fields that has nothing to refuse needs no proof.
 */

import { SharedRounds } from '../domain/work/shared-rounds.js'
import type { ClaimLookup } from '../metadata/check-batch.js'
import type { FieldTypeEntry } from '../metadata/field-types.js'
import { AGREED_TYPES_LEVEL, type MetaState } from '../metadata/meta-state.js'
import { isRemovalBehind } from '../metadata/row-removals.js'
import { claimedType, type NewFields, toNewFields } from '../metadata/type-claims.js'
import type { Agreement } from '../ports/agreement.js'
import { printJson } from '../registry/json-with-bigint.js'

/** Of one change. A message between nodes has at most 4 MiB, and a character takes up to three bytes. */
const CLAIM_CHARACTERS_MAX = 2 ** 19

const NEW_TYPES = 'a new field or shard group'

interface AgreedState {
  readonly meta: MetaState
  readonly appliedIndex: number
}

export class WriteProofs {
  readonly #state: AgreedState
  readonly #agreement: Agreement
  /** Many clients open a shard group in the same moment, and share one change. */
  readonly #claiming = new SharedRounds(() => this.#claimWaiting())
  #waiting: { readonly database: string; readonly types: readonly FieldTypeEntry[] }[] = []

  constructor(state: AgreedState, agreement: Agreement) {
    this.#state = state
    this.#agreement = agreement
  }

  /** False while nodes of an older version are members. Then only the stored rows decide a type. */
  get areTypesClaimed(): boolean {
    return (this.#state.meta.level ?? 0) >= AGREED_TYPES_LEVEL
  }

  /** Call it for types that are still new after a proof. Another proof has to follow, which shows the claims of others. */
  async claim(database: string, types: readonly FieldTypeEntry[]): Promise<void> {
    if (this.#unclaimed(database, types).length === 0) return
    this.#waiting.push({ database, types })
    await this.#claiming.join()
  }

  /** Catches up. Returns an index: the claims up to it hold for fields that still have no type. */
  async prove(hasNewTypes: boolean): Promise<number> {
    const purpose = hasNewTypes ? NEW_TYPES : 'a refusal of points'
    const { appliedIndex } = this.#state
    await this.#agreement.catchUp('confirmed-rows', purpose)
    return appliedIndex
  }

  /** `provenIndex`: what `prove` has returned. */
  claimsOf(database: string, retentionPolicy: string, provenIndex: number): ClaimLookup {
    return (startNs, measurement, field) => {
      const claim = claimedType(this.#state.meta, database, { retentionPolicy, startNs, measurement, field })
      return claim !== undefined && claim.index <= provenIndex ? claim.type : undefined
    }
  }

  /** Returns a function that says whether this node has applied a removal since this call. */
  watchRemovals(): () => boolean {
    const { appliedIndex } = this.#state
    return () => this.#state.appliedIndex > appliedIndex && isRemovalBehind(this.#state.meta, appliedIndex)
  }

  #unclaimed(database: string, types: readonly FieldTypeEntry[]): FieldTypeEntry[] {
    return types.filter((entry) => claimedType(this.#state.meta, database, entry) === undefined)
  }

  async #claimWaiting(): Promise<void> {
    const all = this.#waiting.flatMap(({ database, types }) => toNewFields(database, this.#unclaimed(database, types)))
    this.#waiting = []
    let claims: NewFields[] = []
    let size = 0
    for (const [text, claim] of new Map(all.map((claim) => [printJson(claim), claim]))) {
      if (size > 0 && size + text.length > CLAIM_CHARACTERS_MAX) {
        await this.#agreement.change({ kind: 'claim-types', claims }, NEW_TYPES)
        claims = []
        size = 0
      }
      claims.push(claim)
      size += text.length
    }
    if (size > 0) await this.#agreement.change({ kind: 'claim-types', claims }, NEW_TYPES)
  }
}
