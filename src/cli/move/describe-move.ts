/** The words of `hyperbyte move`: its plan, and what the operator has to do afterwards. Pure. */

import type { ServerReport } from '../../client/documents/move-documents.js'
import { countedWithCommas } from '../../client/text/format-counted.js'

export function describePlan({ counts, views }: ServerReport): string[] {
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
        : `- The view ${name} of ${database} ends. Its results stay in ${targetPolicy}.`,
    ),
    ...describeContinuations(views),
  ]
}

export function describeRest({ views }: ServerReport, target: string): string[] {
  return [
    `Send all clients to ${target}. The source answers queries with its old points, and refuses changes with 503.`,
    'These stay behind: configuration files, backups, and the undo of repairs.',
    ...describeContinuations(views),
  ]
}

function describeContinuations(views: ServerReport['views']): string[] {
  const lines = views.flatMap(({ name, continuation }) => {
    if (continuation === null) return []
    return 'reason' in continuation ? `-- none for ${name}: ${continuation.reason}` : continuation.statements
  })
  if (lines.length === 0) return []
  return [
    'To go on with the views, run this on the target right after the cut-over:',
    ...lines.map((line) => `  ${line}`),
  ]
}
