/**
 * A rollup is a materialized view with six values for each field, series and bucket. It has a policy of its own, with the view's name.
 * A query reads it before its seam, and raw points from there on. docs/decisions/rollups.md has the reasons.
 */

import { type FieldType, isNumeric } from '../../domain/field-type.js'
import type { RangeSet } from '../../domain/range-set.js'
import type { TableName } from '../../domain/table-name.js'
import { ALL_TIME, floorToInterval, type TimeRange } from '../../domain/time-range.js'
import type { SelectField } from '../../influxql/ast.js'
import { formatDuration } from '../../influxql/duration.js'
import { formatTime } from '../../influxql/print-expr.js'

export interface Rollup {
  /** Of its policy. */
  readonly name: string
  readonly intervalNs: bigint
  /** The start of a bucket. `ALL_TIME.startNs` while no raw data is missing. */
  readonly seamNs: bigint
  /** Its older points are about to expire. */
  readonly keptNs: bigint
  /** Times before the seam with raw points that it has yet to compute. Only a rollup that has adopted points can have any. */
  readonly pending: RangeSet
}

export type RollupValue = 'count' | 'sum' | 'min' | 'max' | 'first' | 'last'

type FieldTypes = ReadonlyMap<string, ReadonlySet<FieldType>>

const FIELD_NAME = /^(count|sum|min|max|first|last)_(.+)$/s

export function rollupField(value: RollupValue, field: string): string {
  return `${value}_${field}`
}

/** The opposite of `rollupField`; null for any other name. */
export function parseRollupField(name: string): { readonly value: RollupValue; readonly field: string } | null {
  const match = FIELD_NAME.exec(name)
  return match && { value: match[1] as RollupValue, field: match[2] }
}

/** The view's SELECT, without `sumFields`. */
export function printRollupSelect(intervalNs: bigint): string {
  const calls = ['count', 'min', 'max', 'first', 'last'].map((name) => `${name}(*) AS ${name}`)
  return `SELECT ${calls.join(', ')} FROM /.*/ GROUP BY time(${formatDuration(intervalNs)}), *`
}

/** Sums are floats, because those of integers wrap. A wildcard takes no cast, so this names each field. */
export function sumFields(types: FieldTypes): SelectField[] {
  return [...types]
    .filter(([, each]) => [...each].some(isNumeric))
    .map(([name]) => ({
      expr: { kind: 'call', name: 'sum', args: [{ kind: 'varref', name, type: 'float' }] },
      alias: rollupField('sum', name),
    }))
}

export function tableIn({ name }: Pick<Rollup, 'name'>, table: TableName): TableName {
  return { ...table, retentionPolicy: name }
}

export function ceilToInterval(timeNs: bigint, intervalNs: bigint): bigint {
  return floorToInterval(timeNs + intervalNs - 1n, intervalNs)
}

/** The buckets before the seam that overlap the range. Null when there are none. */
export function bucketsBeforeSeam({ intervalNs, seamNs }: Rollup, { startNs, endNs }: TimeRange): TimeRange | null {
  if (startNs >= seamNs || startNs >= endNs) return null
  const firstNs = floorToInterval(startNs, intervalNs)
  return {
    startNs: firstNs < ALL_TIME.startNs ? ALL_TIME.startNs : firstNs,
    endNs: endNs < seamNs ? ceilToInterval(endNs, intervalNs) : seamNs,
  }
}

/** Each error and warning about a rollup has these words. */
export function printSeam({ name, seamNs }: Pick<Rollup, 'name' | 'seamNs'>): string {
  return `before ${formatTime(seamNs).replace('T00:00:00Z', '')} only rollup ${name} has data`
}
