/** SHOW CONTINUOUS QUERIES: one series for each database, which is empty when the database has none. */

import type { SeriesFrame } from '../result.js'
import { listFrame, textColumn } from '../text-frame.js'
import type { ShowContext } from './show-context.js'

export function* showContinuousQueries({ catalog, authorizer }: ShowContext): Iterable<SeriesFrame> {
  for (const { name, continuousQueries = [] } of catalog.meta.databases.values()) {
    if (authorizer?.isDatabaseVisible(name) === false) continue
    yield listFrame(name, [
      textColumn(
        'name',
        continuousQueries.map((query) => query.name),
      ),
      textColumn(
        'query',
        continuousQueries.map((query) => query.text),
      ),
    ])
  }
}
