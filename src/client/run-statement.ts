/** Runs one statement and returns its whole answer. Also throws errors that are inside the answer. */

import { ClientError } from './client-error.js'
import { mergeAnswers } from './codec/merge-answers.js'
import type { AnswerSeries, AnswerValue } from './query-answer.js'
import type { Target } from './target.js'
import { kindOfStatementError } from './translate-answer.js'

export interface StatementPlace {
  readonly database?: string
  readonly retentionPolicy?: string
  /** As in `QueryCall`. */
  readonly paramsJson?: string
}

export async function runStatement(
  target: Target,
  text: string,
  { database = '', retentionPolicy = '', paramsJson = '' }: StatementPlace = {},
): Promise<readonly AnswerSeries[]> {
  const call = { text, database, retentionPolicy, epoch: 'ns', paramsJson, isPretty: false }
  const { results = [], error } = await mergeAnswers(target.query(call))
  const failure = error ?? results.find((result) => result.error !== undefined)?.error
  if (failure !== undefined) throw new ClientError(kindOfStatementError(failure), failure)
  return results.flatMap((result) => result.series ?? [])
}

/** The values of one column in all series, without nulls. */
export function columnOf(series: readonly AnswerSeries[], name: string): AnswerValue[] {
  return series.flatMap(({ columns, values = [] }) => {
    const index = columns.indexOf(name)
    return index === -1 ? [] : values.map((row) => row[index]).filter((value) => value !== null)
  })
}
