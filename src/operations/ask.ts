/**
 * Runs one small statement and resolves with all rows as objects by column name. `series` has the name of the series.
 */

import { ClientError } from '../client/client-error.js'
import type { AnswerValue } from '../client/query-answer.js'
import type { Target } from '../client/target.js'
import { kindOfStatementError } from '../client/translate-answer.js'

export interface AnswerRow {
  /** Name of the series: a measurement or a database; '' when it has none. */
  readonly series: string
  readonly values: Readonly<Record<string, AnswerValue>>
}

export async function ask(target: Target, text: string, database = '', signal?: AbortSignal): Promise<AnswerRow[]> {
  const rows: AnswerRow[] = []
  const call = {
    text,
    database,
    retentionPolicy: '',
    epoch: 'ns',
    paramsJson: '',
    isPretty: false,
    ...(signal && { signal }),
  }
  const host = target.kind === 'server' ? { host: target.name } : {}
  for await (const { results = [], error } of target.query(call)) {
    if (error !== undefined) throw new ClientError(kindOfStatementError(error), error, host)
    for (const result of results) {
      if (result.error !== undefined) throw new ClientError(kindOfStatementError(result.error), result.error, host)
      for (const { name = '', columns, values = [] } of result.series ?? []) {
        for (const row of values) {
          rows.push({ series: name, values: Object.fromEntries(columns.map((column, i) => [column, row[i]])) })
        }
      }
    }
  }
  return rows
}
