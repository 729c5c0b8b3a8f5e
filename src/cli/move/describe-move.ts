/** The words of `hyperbyte move`: its plan, and what the operator has to do afterwards. Pure. */

import type { ServerReport } from '../../client/documents/move-documents.js'
import { countedWithCommas } from '../../client/text/format-counted.js'

export function describePlan(report: ServerReport): string[] {
  const { counts, views } = report
  const moved = Object.entries(counts).map(([noun, count]) =>
    countedWithCommas(count, noun, `${noun.replace(/y$/, 'ie')}s`),
  )
  return [
    `The move takes ${moved.join(', ')}, and all other metadata. These replace the users and tokens of the target.`,
    'On ClickHouse, these things change:',
    '- REPAIR, new rollups, materialized views, tiering, the change feed and the archive of the WAL are refused.',
    ...views.map(({ database, name, sourcePolicy, targetPolicy, continuation }) =>
      continuation === null
        ? `- The rollup ${name} of ${database} is closed. It answers for its history, and ${sourcePolicy} keeps all points from then on.`
        : `- The view ${name} of ${database} ends. Its results stay in ${targetPolicy}.${'reason' in continuation ? ` No query can go on with it: ${continuation.reason}.` : ''}`,
    ),
    ...describeContinuations(report),
  ]
}

export function describeRest(report: ServerReport, target: string): string[] {
  return [
    `Send all clients to ${target}. The source refuses all changes, and answers queries with its old points.`,
    'These stay behind: configuration files, backups, and the undo of repairs.',
    ...describeContinuations(report),
  ]
}

export function continuationsOf({ views }: ServerReport): string[] {
  return views.flatMap(({ continuation }) =>
    continuation && 'statements' in continuation ? continuation.statements : [],
  )
}

function describeContinuations(report: ServerReport): string[] {
  const statements = continuationsOf(report).map((statement) => `  ${statement}`)
  if (statements.length === 0) return []
  return ['To go on with the views, run this on the target right after the cut-over:', ...statements]
}
