/** Durations as Go and InfluxQL write them: `1h30m`, `500ms`, `7d`. */

export const DURATION_UNITS = new Map([
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000],
  ['w', 604_800_000],
])

/** Null when the text is not a duration. `0` is valid without a unit; other numbers need one. */
export function parseDurationMs(raw: string): number | null {
  if (raw === '0') return 0
  if (!/^(\d+(ms|[smhdw]))+$/.test(raw)) return null
  let ms = 0
  for (const [, count, unit] of raw.matchAll(/(\d+)(ms|[smhdw])/g)) ms += Number(count) * DURATION_UNITS.get(unit)!
  return Number.isSafeInteger(ms) ? ms : null
}
