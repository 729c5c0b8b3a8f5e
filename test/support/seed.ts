/** Seeded tests make the same choices in every run. HYPERBYTE_SEED=N makes them try others. */

export const SEED = Number(process.env['HYPERBYTE_SEED'] ?? 1)

/** A test's own seed, moved by as much as HYPERBYTE_SEED differs from its default. */
export function shiftSeed(seed: number): number {
  return seed + SEED - 1
}

export function seedsFrom(first: number, count: number): number[] {
  return Array.from({ length: count }, (_, i) => shiftSeed(first + i))
}
