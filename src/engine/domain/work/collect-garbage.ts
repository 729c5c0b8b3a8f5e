import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'

let collect: (() => void) | null = null

/** A full collection. It drops the hidden classes that have no live object, and so deoptimises code: call it rarely. */
export function collectGarbage(): void {
  if (collect === null) setFlagsFromString('--expose-gc')
  collect ??= runInNewContext('gc') as () => void
  collect()
}
