/**
 * How much a run does. The short form is part of `npm run test:all`; `npm run test:faults` runs the long one. Every choice in a test comes
 * from the seed, so the same seed makes the same choices.
 */

export const isLong = process.env['HYPERBYTE_FAULTS'] === 'long'
export const SEED = Number(process.env['HYPERBYTE_SEED'] ?? 1)

/** HYPERBYTE_NAME=N wins over both forms. */
export function countOf(name: string, { short, long }: { readonly short: number; readonly long: number }): number {
  return Number(process.env[`HYPERBYTE_${name}`] ?? (isLong ? long : short))
}

/** For the message of a check that fails. */
export function repeatWith(file: string, name: string, count: number): string {
  return `repeat with: HYPERBYTE_SEED=${SEED} HYPERBYTE_${name}=${count} npm run test:faults -- ${file}`
}
