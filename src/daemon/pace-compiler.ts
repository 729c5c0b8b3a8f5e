/**
 * Tells V8 to optimise code sooner. A request passes some hundred short functions, each of them once. Left alone, Node 20 optimises them
 * after some thousand requests, and until then a short request takes twice as long. With these flags it needs some hundred.
 */

import { setFlagsFromString } from 'node:v8'

/** Goes on as long as the process lives. */
export function paceCompiler(): void {
  // Other versions of V8 have other flags.
  if (!process.versions.v8.startsWith('11.3.')) return
  // Bytes of code that a function runs between two looks at it; 67,584 by default.
  setFlagsFromString('--interrupt-budget=5000')
  // With the default of 920, compiling takes longer. With 200, large writes are a tenth slower.
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=400')
  // V8 would throw away the code of queries during a long load, and the next question would have to compile it again.
  setFlagsFromString('--no-flush-bytecode')
}
