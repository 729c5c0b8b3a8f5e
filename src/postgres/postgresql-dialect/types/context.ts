/** What the value of an expression may depend on, besides its operands. */

import type { CallContext } from '../../catalog/catalog-functions.js'
import type { Clock } from '../time/parse-time.js'
import type { Type } from './value.js'

export interface Context extends Clock, CallContext {
  /** Notes the type that the place of a parameter gives it. The first one counts. */
  inferParameter(number: number, type: Type): void
  /** SQL for a string that a user has sent. */
  quote(text: string): string
}
