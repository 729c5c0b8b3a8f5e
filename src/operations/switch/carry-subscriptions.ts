/** Creates InfluxDB's subscriptions after the copy of the points, so that a subscriber such as Kapacitor gets only new points. */

import { runStatement } from '../../client/run-statement.js'
import type { Target } from '../../client/target.js'
import { quoteName, quoteText } from '../../engine/client.js'
import type { InfluxDatabase } from '../influx-files/influx-files.js'

export async function carrySubscriptions(
  target: Target,
  databases: readonly InfluxDatabase[],
  onRefusal: (text: string) => void,
): Promise<void> {
  for (const database of databases) {
    for (const policy of database.policies) {
      for (const { name, isForAll, destinations } of policy.subscriptions) {
        const subject = `${quoteName(name)} ON ${quoteName(database.name)}.${quoteName(policy.name)}`
        const text = `CREATE SUBSCRIPTION ${subject} DESTINATIONS ${isForAll ? 'ALL' : 'ANY'} ${destinations.map(quoteText).join(', ')}`
        await runStatement(target, text).catch(({ message }: Error) => {
          // An interrupted start has created it, or the database is `_internal`, which is not copied.
          if (message.includes('already exists') || database.name === '_internal') return
          onRefusal(`the subscription ${subject} was refused: ${message}`)
        })
      }
    }
  }
}
