/** Tells whether the sample on the screen still describes the server. */

import type { TopState } from './top-state.ts'

/** After so many missing samples the frame is marked as old. */
const MISSED_MAX = 3

export function isStale({ nowMs, sampledAtMs, settings, sample, replay }: TopState): boolean {
  return sample !== null && replay === null && nowMs - sampledAtMs > MISSED_MAX * settings.refreshMs + 1000
}

export const BLIND_TEXT = 'no recent data from the server, so its health is unknown'

export function isBlind(state: TopState): boolean {
  return state.connection.kind !== 'live' || isStale(state)
}
