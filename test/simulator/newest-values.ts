/** Of the values that were written to a field of a point, the one with the highest stamp counts. */

export interface StampedValue {
  readonly series: string
  readonly seriesId: bigint
  readonly timeNs: bigint
  readonly field: string
  readonly value: string
  readonly stamp: bigint
}

export function placeOf({ series, timeNs, field }: Pick<StampedValue, 'series' | 'timeNs' | 'field'>): string {
  return `${series} ${timeNs} ${field}`
}

export function newestValues(values: Iterable<StampedValue>): StampedValue[] {
  const newest = new Map<string, StampedValue>()
  for (const value of values) {
    const place = placeOf(value)
    const known = newest.get(place)
    if (known === undefined || value.stamp >= known.stamp) newest.set(place, value)
  }
  return [...newest.values()]
}
