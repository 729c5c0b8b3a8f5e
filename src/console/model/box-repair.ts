/**
 * Turns a box in a chart into a REPAIR. The box only finds the points. The statement is made from those points: their series, and their
 * least and greatest time and value, with all digits. The preview lists what that very condition selects.
 */

import { ClientError } from '../../client/client-error.js'
import { rowsOf, runStatement } from '../../client/run-statement.js'
import type { QueryTarget } from '../../client/target.js'
import { formatTime, quoteIdent } from '../../engine/client.js'
import { anyOf, type Choice, POINT_COUNT_MAX, printSource, printTagConditions } from './choice.js'
import { type Query, runQuery } from './run-query.js'
import { type Bounds, type Intervals, toNs } from './time-span.js'
import type { TagFilter } from './view.js'

/** `low <= value <= high`. */
export interface Box extends Bounds {
  readonly low: number
  readonly high: number
}

/** `operand` is the new value or the factor, as typed. */
export interface Correction {
  readonly action: 'delete' | 'set' | 'scale'
  readonly operand: string
}

export type Selection = Pick<Choice, 'policy' | 'measurement' | 'field' | 'tags'>

type Value = number | bigint

export interface BoxedPoint {
  readonly tags: TagFilter
  readonly timeNs: bigint
  readonly value: Value
}

export interface Preview {
  /** '' if the box has no points. */
  readonly statement: string
  /** `after` is null for a value that is deleted. */
  readonly points: readonly (BoxedPoint & { readonly after: Value | null })[]
  /** A point that has its new value already does not count. */
  readonly changeCount: number
  readonly warnings: readonly string[]
}

export type Outcome =
  | { readonly kind: 'repaired'; readonly id: number; readonly pointCount: number }
  /** The points are no longer those of the preview, so nothing was done. */
  | { readonly kind: 'changed'; readonly preview: Preview }

/** The statement names each series, and has at most 65,536 characters. */
const SERIES_COUNT_MAX = 200

/** A chart draws the points of an interval at its start. Returns the times of the intervals that are drawn between two positions. */
export function timesDrawnBetween({ startMs, endMs, intervalMs }: Intervals, leftMs: number, rightMs: number): Bounds {
  return {
    startMs: Math.max(startMs, Math.ceil(leftMs / intervalMs) * intervalMs),
    endMs: Math.min(endMs, (Math.floor(rightMs / intervalMs) + 1) * intervalMs),
  }
}

export async function previewBox(
  target: QueryTarget,
  selection: Selection,
  box: Box,
  correction: Correction,
  signal?: AbortSignal,
): Promise<Preview> {
  const warnings = new Set<string>()
  const onWarning = (text: string) => void warnings.add(text)
  const field = `${quoteIdent(selection.field.name)}::field`
  const isFloat = selection.field.types.includes('float')
  const change = changeOf(correction, field, isFloat)
  const read = (condition: string) => {
    const text = `SELECT ${field} FROM ${printSource(selection)} WHERE ${condition} GROUP BY *`
    return readPoints(target, { text, language: 'influxql', policy: selection.policy }, onWarning, signal)
  }
  const boxed = await read(
    [
      `time >= ${toNs(box.startMs)} AND time < ${toNs(box.endMs)}`,
      `${field} >= ${printFloat(box.low)} AND ${field} <= ${printFloat(box.high)}`,
      ...printTagConditions(selection.tags),
    ].join(' AND '),
  )
  if (boxed.length === 0) return { statement: '', points: [], changeCount: 0, warnings: [...warnings] }
  const condition = printCondition(boxed, field, isFloat)
  const statement = `REPAIR ${printSource(selection)} ${change.text}\nWHERE ${condition}`
  const points = (await read(condition)).map((point) => ({ ...point, after: change.apply(point.value) }))
  const options = { database: selection.policy.database, readsRollups: true, onWarning, signal }
  const [counts] = rowsOf(await runStatement(target, `EXPLAIN ${statement}`, options), 'repair')
  const changeCount = Number(counts['points'])
  const expectedCount = points.filter(({ value, after }) => after === null || !isEqual(value, after)).length
  if (changeCount < expectedCount || changeCount > points.length) {
    const counts = `the statement would change ${changeCount} points, and the box shows ${expectedCount}`
    refuse(`${counts}; a client may be writing there, or the field has several types`)
  }
  return { statement, points, changeCount, warnings: [...warnings] }
}

/** `shown` must be the preview of the same box and correction. */
export async function repairBox(
  target: QueryTarget,
  selection: Selection,
  box: Box,
  correction: Correction,
  shown: Preview,
): Promise<Outcome> {
  const preview = await previewBox(target, selection, box, correction)
  if (fingerprintOf(preview) !== fingerprintOf(shown)) return { kind: 'changed', preview }
  const options = { database: selection.policy.database, readsRollups: true }
  const [row] = rowsOf(await runStatement(target, preview.statement, options), 'repair')
  return { kind: 'repaired', id: Number(row['id']), pointCount: Number(row['points']) }
}

async function readPoints(
  target: QueryTarget,
  query: Query,
  onWarning: (text: string) => void,
  signal?: AbortSignal,
): Promise<BoxedPoint[]> {
  const { series, warnings, isCut } = await runQuery(target, query, {
    signal,
    epoch: 'ns',
    rowCountMax: POINT_COUNT_MAX,
  })
  if (isCut) refuse(`the box has more than ${POINT_COUNT_MAX} points; draw a smaller one, or type a REPAIR`)
  warnings.forEach(onWarning)
  return series.flatMap(({ tags, values }) =>
    values.map(([time, value]) => ({ tags: Object.entries(tags), timeNs: BigInt(time!), value: value as Value })),
  )
}

function printCondition(points: readonly BoxedPoint[], field: string, isFloat: boolean): string {
  const series = new Set(points.map(({ tags }) => printTagConditions(tags).join(' AND ')))
  if (series.size > SERIES_COUNT_MAX)
    refuse(`the box has more than ${SERIES_COUNT_MAX} series; choose some by their tags`)
  const between = <T extends Value>(name: string, all: T[], print: (value: T) => string): string => {
    const [least, greatest] = [all.reduce((a, b) => (b < a ? b : a)), all.reduce((a, b) => (b > a ? b : a))].map(print)
    return least === greatest ? `${name} = ${least}` : `${name} >= ${least} AND ${name} <= ${greatest}`
  }
  return [
    between(
      'time',
      points.map(({ timeNs }) => timeNs),
      (timeNs) => `'${formatTime(timeNs)}'`,
    ),
    between(
      field,
      points.map(({ value }) => value),
      isFloat ? printFloat : String,
    ),
    ...(series.has('') ? [] : [anyOf([...series].sort(), '\n    OR')]),
  ].join('\n  AND ')
}

/** `DROP` removes only this field of a point, and the point with its last field. */
function changeOf({ action, operand }: Correction, field: string, isFloat: boolean) {
  if (action === 'delete') return { text: `DROP ${field}`, apply: (): Value | null => null }
  const text = operand.trim()
  const number = /^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(text) ? Number(text) : Number.NaN
  if (!Number.isFinite(number))
    refuse(`enter the ${action === 'set' ? 'new value' : 'factor'} as a number, such as 21.5`)
  const assign = (expression: string, apply: (value: Value) => Value) => ({
    text: `SET ${field} = ${expression}`,
    apply,
  })
  if (isFloat && action === 'set') return assign(printFloat(number), () => number)
  if (isFloat) return assign(`${field} * ${printFloat(number)}`, (value) => Number(value) * number)
  const integer = /^[+-]?\d+$/.test(text) ? BigInt(text) : null
  if (action === 'set')
    return integer === null
      ? refuse('this field has integers, so enter an integer')
      : assign(`${integer}`, () => integer)
  if (integer !== null) return assign(`${field} * ${integer}`, (value) => BigInt(value) * integer)
  return assign(`round(${field} * ${printFloat(number)})`, (value) => {
    const product = Number(value) * number
    if (typeof value === 'bigint' || !Number.isSafeInteger(Math.round(product)))
      refuse('integers above 2^53 would lose digits; scale them only by an integer')
    return Math.sign(product) * Math.round(Math.abs(product)) + 0
  })
}

/** InfluxQL has no exponents. The text parses to exactly this float. */
function printFloat(value: Value): string {
  const [mantissa, exponent] = Math.abs(Number(value)).toExponential().split('e')
  const digits = mantissa.replace('.', '')
  const wholeCount = Number(exponent) + 1
  const text =
    wholeCount <= 0
      ? `0.${'0'.repeat(-wholeCount)}${digits}`
      : `${digits.slice(0, wholeCount).padEnd(wholeCount, '0')}.${digits.slice(wholeCount) || '0'}`
  return value < 0 ? `-${text}` : text
}

function isEqual(a: Value, b: Value): boolean {
  return typeof a === typeof b ? a === b : Number(a) === Number(b)
}

function fingerprintOf({ statement, points, changeCount }: Preview): string {
  return JSON.stringify([
    statement,
    changeCount,
    points.map(({ tags, timeNs, value }) => `${tags} ${timeNs} ${value}`).sort(),
  ])
}

function refuse(text: string): never {
  throw new ClientError('rejected', text)
}
