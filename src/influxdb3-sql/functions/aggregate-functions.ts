/** Aggregates and window functions. Those that Core approximates are exact here. */

import { castValue } from '../types/cast-value.ts'
import { type CoreValue, computed, isInteger, requireCount, unsupported } from '../types/value.ts'
import { QUOTIENT_SCALE } from './operators.ts'
import type { CoreFunctions, CoreInvocation } from './signatures.ts'

const FLOAT = { type: 'float' } as const

const plain = (name: string) => (operands: CoreValue[], call: CoreInvocation) =>
  call.aggregate(name, ...operands.map(({ sql }) => sql))
const ofFloats = (name: string) => (operands: CoreValue[], call: CoreInvocation) =>
  call.aggregate(name, ...operands.map((each) => castValue(each, FLOAT).sql))
const keepingRole = (name: string) => (operands: CoreValue[], call: CoreInvocation) => ({
  ...computed(operands[0], plain(name)(operands, call)),
  role: operands[0].role,
})

export const AGGREGATE_FUNCTIONS: CoreFunctions = {
  'count() integer': plain('count'),
  'count(any) integer': plain('count'),
  'approx_distinct(any) unsigned': ([{ sql }], call) => call.aggregate('count', `DISTINCT ${sql}`),
  'min(any) same': plain('min'),
  'max(any) same': plain('max'),
  'sum(unsigned) unsigned': plain('sum'),
  'sum(whole) integer': plain('sum'),
  'sum(decimal) same': plain('sum'),
  'sum(float32) float': ofFloats('sum'),
  'sum(float) float': plain('sum'),
  'avg mean(decimal) decimal': ([{ sql, scale }], call) =>
    computed(
      { type: 'decimal', scale: scale! + QUOTIENT_SCALE },
      `(${call.aggregate('sum', sql)} * ${10 ** QUOTIENT_SCALE} // nullif(${call.aggregate('count', sql)}, 0))`,
    ),
  'avg mean(float32) float': ofFloats('avg'),
  'avg mean(number) float': plain('avg'),
  'median(T) same for unsigned integer float': median,
  'approx_median(any) same': ([value], call) => percentile([value, { ...FLOAT, sql: '0.5', constant: 0.5 }], call),
  'approx_percentile_cont(any, float) same': percentile,
  'stddev stddev_samp(number) float': plain('stddev_samp'),
  'stddev_pop(number) float': plain('stddev_pop'),
  'var var_samp var_sample(number) float': plain('var_samp'),
  'var_pop var_population(number) float': plain('var_pop'),
  'bool_and(boolean) boolean': plain('bool_and'),
  'bool_or(boolean) boolean': plain('bool_or'),
  'first_value(any) same': keepingRole('first'),
  'last_value(any) same': keepingRole('last'),
  'selector_first(any, time) selected': byTime('min'),
  'selector_last(any, time) selected': byTime('max'),
  'selector_min(any, time) selected': byValue('min'),
  'selector_max(any, time) selected': byValue('max'),
}

export const WINDOW_FUNCTIONS: CoreFunctions = {
  'row_number() unsigned': plain('row_number'),
  'rank() unsigned': plain('rank'),
  'dense_rank() unsigned': plain('dense_rank'),
  'first_value(any) same': plain('first_value'),
  'last_value(any) same': plain('last_value'),
  'lag(any…) same': shifted('lag'),
  'lead(any…) same': shifted('lead'),
}

/** The mean of the two middle values. That of integers is cut towards zero. */
function median([value]: CoreValue[], call: CoreInvocation): string {
  const sql = isInteger(value) ? `${value.sql}::HUGEINT` : value.sql
  const [low, high] = [sql, `-${sql}`].map((each) => call.aggregate('quantile_disc', each, '0.5'))
  return `(${low} - ${high}) ${isInteger(value) ? '//' : '/'} 2`
}

function percentile([value, { constant }]: CoreValue[], call: CoreInvocation): CoreValue {
  if (typeof constant !== 'number' || constant < 0 || constant > 1)
    throw unsupported('a percentile other than a literal or a parameter from 0.0 to 1.0')
  if (!isInteger(value) && value.type !== 'float') throw unsupported('a percentile of this type', 'cast it to DOUBLE')
  return castValue(computed(FLOAT, call.aggregate('quantile_cont', castValue(value, FLOAT).sql, `${constant}`)), value)
}

/** A selector skips rows without a value. */
function timeWith(value: CoreValue, time: CoreValue): string {
  return `CASE WHEN ${value.sql} IS NOT NULL THEN ${time.sql} END`
}

function byTime(end: 'min' | 'max') {
  return ([value, time]: CoreValue[], call: CoreInvocation) =>
    selected(
      computed(value, call.aggregate(`arg_${end}`, value.sql, time.sql)),
      computed(time, call.aggregate(end, timeWith(value, time))),
    )
}

/** Of equal values, the earliest counts. */
function byValue(end: 'min' | 'max') {
  return ([value, time]: CoreValue[], call: CoreInvocation) => {
    const key = `row(${value.sql}, ${end === 'max' ? '-' : ''}${time.sql})`
    return selected(
      computed(value, call.aggregate(end, value.sql)),
      computed(time, call.aggregate(`arg_${end}`, timeWith(value, time), key)),
    )
  }
}

function selected(value: CoreValue, time: CoreValue): CoreValue {
  return {
    type: 'selected',
    sql: `struct_pack("value" := ${value.sql}, "time" := ${time.sql})`,
    members: { value, time },
  }
}

function shifted(name: string) {
  return ([value, offset, fallback, ...more]: CoreValue[], call: CoreInvocation) => {
    if (more.length > 0 || (fallback !== undefined && fallback.constant === undefined))
      throw unsupported(`${name} with more than a value, an offset and a constant default`)
    const count = offset === undefined ? 1n : requireCount(offset, `the offset of ${name}`)
    const operands = [value.sql, `${count}`, ...(fallback === undefined ? [] : [castValue(fallback, value).sql])]
    return call.aggregate(name, ...operands)
  }
}
