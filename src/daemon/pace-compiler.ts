/**
 * Tunes V8 for the first queries after a start. A query passes some hundred short functions, each of them once, so Node 20 would interpret
 * them for hundreds of queries. Optimising them sooner does not help: on two cores, the optimiser then takes more from a query than it gives.
 */

import { setFlagsFromString } from 'node:v8'

/** Goes on as long as the process lives. */
export function paceCompiler(): void {
  // Other versions of V8 have other flags.
  if (!process.versions.v8.startsWith('11.3.')) return
  // The baseline compiler takes a function when it first returns. `--always-sparkplug` does not apply to bytecode from a cache.
  setFlagsFromString('--no-baseline-batch-compilation --interrupt-budget-factor-for-feedback-allocation=0')
  // With the default of 920, optimising takes longer. With 200, large writes are a tenth slower.
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=400')
  // V8 would throw away the code of queries during a long load, and the next query would have to compile it again.
  setFlagsFromString('--no-flush-bytecode')
}
