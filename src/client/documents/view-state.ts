/** A materialized view, as the status of a server lists it. */

import { count, object, optional, type Shape, text } from './read-shape.js'

export const readViewState = object({
  database: text,
  name: text,
  bucketsWaiting: count,
  lastError: optional(text),
  /** Expired raw data that stays until the view has computed it. */
  heldShardGroups: count,
  heldBytes: count,
})

export type ViewState = Shape<typeof readViewState>
