/**
 * Ends a step by the work that it has done, for loops whose rows differ in cost, as with a condition or a regex. All loops share the
 * count, because only one runs at a time. A unit is about 20 ns.
 */

const UNITS_PER_STEP = 100_000

let units = 0

export function addWork(count: number): void {
  units += count
}

/** True once after about 2 ms of work. */
export function isStepOver(): boolean {
  if (units < UNITS_PER_STEP) return false
  units = 0
  return true
}
