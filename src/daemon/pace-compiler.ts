/**
 * Tells V8 to optimise code sooner. A request passes some hundred short functions, each of them once. Left alone, Node 20 optimises them
 * after some thousand requests, and until then a short request takes twice as long. With these flags it needs some hundred.
 */

import { setFlagsFromString } from 'node:v8'

/** Bytes of code that a function runs between two looks at it; 67,584 by default. */
const LOOK_BYTES = 5000
/** Bytes of called functions that V8 copies into their caller. */
const INLINED_BYTES = { usual: 920, hurried: 200 }

/** Goes on as long as the process lives. */
export function paceCompiler(): void {
  setFlag('interrupt-budget', LOOK_BYTES)
}

/** Halves the time of compiling during `work`. Not for writes: they would be a tenth slower. */
export async function withHurriedCompiler(work: () => Promise<unknown>): Promise<void> {
  setFlag('max-inlined-bytecode-size-cumulative', INLINED_BYTES.hurried)
  await work().finally(() => setFlag('max-inlined-bytecode-size-cumulative', INLINED_BYTES.usual))
}

function setFlag(name: string, value: number): void {
  // Other versions of V8 have other flags.
  if (process.versions.v8.startsWith('11.3.')) setFlagsFromString(`--${name}=${value}`)
}
