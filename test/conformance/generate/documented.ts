/**
 * Differences that docs/reference/compatibility.md tells, recognised in the two answers to a statement. Each rule forgives one of them
 * and what follows from it, nothing else.
 */

import type { Answer } from '../harness/answer.js'
import { compareAnswers } from '../harness/compare-answers.js'
import { type ExactJson, member, parseExactJson, printExactJson } from '../harness/exact-json.js'
import type { Mark } from '../harness/parse-cases.js'

interface Asked {
  readonly text: string
  readonly influxd: Answer
  readonly ours: Answer
}

type Rule = (asked: Asked) => boolean

export function isDocumented(asked: Asked): boolean {
  // No rule is about an error that only we return, and some would take it for a result without rows.
  if (asked.ours.body.includes('"error":') && !asked.influxd.body.includes('"error":')) return false
  return RULES.some((rule) => rule(asked))
}

/** A deleted series whose key is the beginning of another's is still listed. */
const listsDeletedSeries: Rule = ({ text, influxd, ours }) => {
  if (text !== 'SHOW SERIES') return false
  const [theirKeys, ourKeys] = [influxd, ours].map(({ body }) => seriesKeys(body))
  const isLeft = (key: string): boolean => ourKeys.some((other) => other !== key && other.startsWith(key))
  return ourKeys.every((key) => theirKeys.includes(key)) && theirKeys.every((k) => ourKeys.includes(k) || isLeft(k))
}

function seriesKeys(body: string): readonly string[] {
  const [series] = JSON.parse(body).results[0].series ?? []
  return series?.values.flat() ?? []
}

/** A tag that no series has any more is still grouped by, as '', and has a column without values. */
const listsDeletedTags: Rule = ({ text, influxd, ours }) => {
  if (!/^SELECT \* FROM /.test(text)) return false
  const [theirs, all] = [influxd, ours].map(({ body }) => seriesOf(withoutEmptyTags(body)))
  return theirs.length === all.length && theirs.every((series, i) => isSameBut(series, all[i]))
}

function withoutEmptyTags(body: string): string {
  return body.replace(/"tags":\{[^}]*\}/g, (tags) => tags.replace(/,?"(?:[^"\\]|\\.)*":""/g, '').replace('{,', '{'))
}

/** Columns that `other` lacks and that are null in all rows do not count. */
function isSameBut(series: ExactJson, other: ExactJson): boolean {
  const names = itemsOf(member(other, 'columns')).map(printExactJson)
  const rows = itemsOf(member(series, 'values')).map(itemsOf)
  const counts = itemsOf(member(series, 'columns')).map(
    (name, i) => names.includes(printExactJson(name)) || rows.some((row) => printExactJson(row[i]) !== 'null'),
  )
  const pick = (row: ExactJson): string[] =>
    itemsOf(row)
      .filter((_, i) => counts[i])
      .map(printExactJson)
  const texts = (tree: ExactJson, cells: (row: ExactJson) => string[]): string =>
    JSON.stringify([
      [member(tree, 'name'), member(tree, 'tags') ?? NO_TAGS],
      cells(member(tree, 'columns')!),
      itemsOf(member(tree, 'values')).map(cells).sort(),
    ])
  return texts(series, pick) === texts(other, (row) => itemsOf(row).map(printExactJson))
}

const NO_TAGS: ExactJson = { kind: 'object', entries: [] }

/**
 * Rows of several series come out of a subquery with functions in the order of time, as of 1.7.7, and those of one time and series
 * are one: influxd may have one without values as well. Where its rows are out of order, it may give each function a row of its own.
 */
const ordersSubqueryByTime: Rule = ({ text, influxd, ours }) => {
  if (!/\bFROM \(SELECT [^(]*\w\(.*\bGROUP BY\b/.test(text)) return false
  const isDescending = / ORDER BY time DESC/.test(text)
  const isOrdered = (answer: Answer) => rowsOf(answer).every((rows) => isInOrder(rows.map(timeOf), isDescending))
  const listParts = isOrdered(influxd) ? rowsWithHead : distinctCells
  const [theirs, all] = [influxd, ours].map(({ body }) => seriesOf(body).flatMap(listParts).sort())
  return isOrdered(ours) && theirs.join() === all.join()
}

/** Each value with its series, time and column. */
function distinctCells(series: ExactJson): string[] {
  const head = headOf(series)
  const cells = itemsOf(member(series, 'values')).flatMap((row) =>
    itemsOf(row)
      .map(printExactJson)
      .flatMap((cell, i) => (i === 0 || cell === 'null' ? [] : `${head} ${timeOf(row)} ${i} ${cell}`)),
  )
  return [...new Set(cells)]
}

function isInOrder(times: readonly (bigint | string)[], isDescending: boolean): boolean {
  return times.every((time, i) => i === 0 || (isDescending ? times[i - 1] >= time : times[i - 1] <= time))
}

/** The series of `integral` come in no order, each in as many parts as others come in between; LIMIT counts in each part. */
const mixesIntegrals: Rule = ({ text, influxd, ours }) => {
  if (!/\bintegral\(.* GROUP BY\b/.test(text)) return false
  const [theirs, all] = [influxd, ours].map((answer) => joinedSeries(seriesOf(withDigits(answer, 14).body)))
  return (
    theirs.size === all.size &&
    [...theirs].every(([key, rows]) => (isLimited(text) ? rows.startsWith(all.get(key) ?? '-') : all.get(key) === rows))
  )
}

function isLimited(text: string): boolean {
  return / LIMIT [1-9]/.test(text)
}

function joinedSeries(parts: readonly ExactJson[]): ReadonlyMap<string, string> {
  const joined = new Map<string, string>()
  for (const part of parts) {
    const key = headOf(part)
    const rows = itemsOf(member(part, 'values')).map(printExactJson)
    joined.set(key, [joined.get(key) ?? '', ...rows].join('\n'))
  }
  return joined
}

/** Equal values among more than twelve: which of their points is the percentile. */
const choosesAmongEquals: Rule = ({ text, influxd, ours }) =>
  /\bpercentile\(/.test(text) &&
  !/\btime\(/.test(text) &&
  compareAnswers(influxd, ours, [{ kind: 'mask-time', reason: 'ties' }, ties]) === null

/**
 * Behind a bucket or series without a value at the rank of a percentile, influxd has no more of it; beside other functions
 * it may have the row of an empty bucket twice.
 */
const endsAtMissingRank: Rule = ({ text, influxd, ours }) => {
  if (!/\bpercentile\(/.test(text)) return false
  const filled = /\bfill\((-?[\d.]+)\)/.exec(text)?.[1]
  const unfilled = (body: string) =>
    body.replace(/(?<=,)-?[\d.]+(?=[,\]])/g, (cell) => (cell === filled ? 'null' : cell))
  const [theirs, all] = [influxd, ours].map(({ body }) => seriesOf(unfilled(body)).flatMap(rowsWithHead))
  return theirs.length <= all.length && theirs.every((row, i) => row === all[i])
}

function rowsWithHead(series: ExactJson): string[] {
  const rows = itemsOf(member(series, 'values')).filter(hasValue)
  return rows.map((row) => headOf(series) + printExactJson(row))
}

function hasValue(row: ExactJson): boolean {
  return itemsOf(row).some((cell, i) => i > 0 && printExactJson(cell) !== 'null')
}

/** The mean of floats near the greatest is computed twice, and is infinite the second time. */
const leavesFloats: Rule = ({ text, influxd, ours }) =>
  /\bmean\(/.test(text) && /unsupported value: [-+]Inf/.test(influxd.body) && /e\+30[78]\b/.test(ours.body)

/** fill(none) makes no buckets that max-select-buckets could count. */
const countsUnmadeBuckets: Rule = ({ text, influxd, ours }) =>
  /\bfill\(none\)/.test(text) &&
  !ours.body.includes('"error"') &&
  influxd.body.includes('"error":"max-select-buckets limit exceeded')

/** The last digit of exp() and of long sums, and what is computed from it; where it prints as an integer too. */
const roundsLastDigits: Rule = ({ text, influxd, ours }) => {
  const digits = /\bexp\(|\b(sum|mean)\(\S+ % /.test(text) ? 9 : /\bmean\(/.test(text) ? 15 : null
  if (digits === null) return false
  return compareAnswers(withDigits(influxd, digits), withDigits(ours, digits), [ties]) === null
}

function withDigits(answer: Answer, digits: number): Answer {
  const numbers = /(?<=[[,])-?(?:\d{16,21}|\d+\.\d+(?:e[-+]\d+)?)(?=[,\]])/g
  return { ...answer, body: answer.body.replace(numbers, (number) => Number(number).toPrecision(digits)) }
}

/** The number of fill() stands in place of a missing text too. */
const fillsTexts: Rule = ({ text, influxd, ours }) => {
  const number = /\bfill\((-?[\d.]+)\)/.exec(text)?.[1]
  const [theirs, all] = [influxd, ours].map((answer) => rowsOf(answer).flat().map(itemsOf))
  const isSame = (cell: string, other: string): boolean => cell === other || (cell === number && other === 'null')
  return (
    number !== undefined &&
    theirs.length === all.length &&
    theirs.every((row, i) => row.every((cell, k) => isSame(printExactJson(cell), printExactJson(all[i][k] ?? NOTHING))))
  )
}

/** An error about points left out counts those of one shard. */
const countsOneShard: Rule = ({ influxd, ours }) => {
  const counts = [influxd, ours].map(({ body }) => Number(/"partial write: .* dropped=(\d+)"/.exec(body)?.[1]))
  const withoutCount = ({ body }: Answer): string => body.replace(/ dropped=\d+"/, '"')
  return counts[0] < counts[1] && withoutCount(influxd) === withoutCount(ours)
}

const RULES: readonly Rule[] = [
  listsDeletedSeries,
  listsDeletedTags,
  ordersSubqueryByTime,
  mixesIntegrals,
  choosesAmongEquals,
  endsAtMissingRank,
  leavesFloats,
  countsUnmadeBuckets,
  roundsLastDigits,
  fillsTexts,
  countsOneShard,
]

const ties: Mark = { kind: 'ties', reason: 'left open by influxd' }

/** Of each series. */
function rowsOf({ body }: Answer): readonly (readonly ExactJson[])[] {
  return seriesOf(body).map((series) => itemsOf(member(series, 'values')))
}

function seriesOf(body: string): readonly ExactJson[] {
  const results = itemsOf(member(parseExactJson(body) ?? NOTHING, 'results'))
  return results.flatMap((result) => itemsOf(member(result, 'series')))
}

function headOf(series: ExactJson): string {
  return JSON.stringify(['name', 'tags', 'columns'].map((name) => member(series, name)))
}

const NOTHING: ExactJson = { kind: 'array', items: [] }

/** A number of the asked precision, or a date: dates compare as texts once their Z is gone. */
function timeOf(row: ExactJson): bigint | string {
  const [time] = itemsOf(row)
  return time.kind === 'number' ? BigInt(time.text) : printExactJson(time).replace(/Z?"$/, '')
}

function itemsOf(tree: ExactJson | null): readonly ExactJson[] {
  return tree?.kind === 'array' ? tree.items : []
}
