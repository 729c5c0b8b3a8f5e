/**
 * Remembers passwords that were checked recently with the same result. A check takes tens of milliseconds, and
 * clients send credentials with every write. So a keyed hash of name and password is kept with the stored hash that it
 * was checked against; never the password itself. A new password changes the stored hash, so the old entry no longer
 * counts. The number of entries is bounded.
 */

import { createHmac, randomBytes } from 'node:crypto'

export class CheckedPasswords {
  readonly #key = randomBytes(32)
  readonly #countMax: number
  /** Keyed hash → stored hash that it was checked against; oldest first. */
  readonly #proofs = new Map<string, string>()

  constructor(countMax: number) {
    this.#countMax = countMax
  }

  has(username: string, password: string, storedHash: string): boolean {
    return this.#proofs.get(this.#proofOf(username, password)) === storedHash
  }

  add(username: string, password: string, storedHash: string): void {
    const oldest = this.#proofs.keys().next()
    if (this.#proofs.size >= this.#countMax && !oldest.done) this.#proofs.delete(oldest.value)
    this.#proofs.set(this.#proofOf(username, password), storedHash)
  }

  #proofOf(username: string, password: string): string {
    return createHmac('sha256', this.#key).update(`${username.length}:${username}${password}`).digest('base64')
  }
}
