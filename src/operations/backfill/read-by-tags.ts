/**
 * Reads from a source that refuses queries over more series than its `max-select-series`. A shorter time does not help,
 * because the limit counts series and not points. So the query is repeated for some values of a tag at a time. Where a
 * single value has too many series, the next tag divides them further.
 */

import { ClientError } from '../../client/client-error.js'
import type { Target } from '../../client/target.js'
import { quoteName, quoteText } from '../../client/text/quote-influxql.js'
import { ask } from '../ask.js'

export interface TaggedPlace {
  readonly source: Target
  readonly database: string
  readonly retentionPolicy: string
  readonly measurement: string
  readonly tagKeys: readonly string[]
}

/** Tag values in one condition; the statement then has some kilobytes. */
const VALUES_MAX = 256

/**
 * Yields what `read` yields for all series together; when the source refuses that, for one part of the series after the
 * other. A part begins only when the one before is complete.
 */
export async function* readByTags<T>(
  place: TaggedPlace,
  read: (tagCondition: string) => AsyncIterable<T>,
): AsyncGenerator<T> {
  yield* readPart(place, read, { conditions: [], remainingKeys: place.tagKeys })
}

interface SeriesPart {
  readonly conditions: readonly TagCondition[]
  /** Tags that no condition names yet. */
  readonly remainingKeys: readonly string[]
}

interface TagCondition {
  readonly key: string
  /** '' = series without the tag. */
  readonly values: readonly string[]
}

async function* readPart<T>(
  place: TaggedPlace,
  read: (tagCondition: string) => AsyncIterable<T>,
  part: SeriesPart,
): AsyncGenerator<T> {
  try {
    yield* read(printConditions(part.conditions))
    return
  } catch (error) {
    if (!isSeriesLimit(error) || !isDivisible(part)) throw error
  }
  for (const smaller of await divide(place, part)) yield* readPart(place, read, smaller)
}

/** The source sends this error before the first row, so no row was yielded yet. */
function isSeriesLimit(error: unknown): boolean {
  return error instanceof ClientError && error.message.includes('max-select-series')
}

function isDivisible({ conditions, remainingKeys }: SeriesPart): boolean {
  return remainingKeys.length > 0 || (conditions.at(-1)?.values.length ?? 0) > 1
}

async function divide(place: TaggedPlace, { conditions, remainingKeys }: SeriesPart): Promise<SeriesPart[]> {
  const last = conditions.at(-1)
  if (last !== undefined && last.values.length > 1) {
    const before = conditions.slice(0, -1)
    return cut(last.values, Math.ceil(last.values.length / 2)).map((values) => ({
      conditions: [...before, { ...last, values }],
      remainingKeys,
    }))
  }
  const [key, ...others] = remainingKeys
  const values = ['', ...(await valuesOf(place, key, conditions))]
  return cut(values, VALUES_MAX).map((some) => ({
    conditions: [...conditions, { key, values: some }],
    remainingKeys: others,
  }))
}

async function valuesOf(place: TaggedPlace, key: string, conditions: readonly TagCondition[]): Promise<string[]> {
  const from = `${quoteName(place.retentionPolicy)}.${quoteName(place.measurement)}`
  const where = conditions.length === 0 ? '' : ` WHERE ${printConditions(conditions)}`
  const text = `SHOW TAG VALUES ON ${quoteName(place.database)} FROM ${from} WITH KEY = ${quoteName(key)}${where}`
  return (await ask(place.source, text)).map(({ values }) => String(values['value']))
}

function printConditions(conditions: readonly TagCondition[]): string {
  return conditions
    .map(({ key, values }) => `(${values.map((value) => `${quoteName(key)}::tag = ${quoteText(value)}`).join(' OR ')})`)
    .join(' AND ')
}

function cut<T>(items: readonly T[], length: number): T[][] {
  return Array.from({ length: Math.ceil(items.length / length) }, (_, i) => items.slice(i * length, (i + 1) * length))
}
