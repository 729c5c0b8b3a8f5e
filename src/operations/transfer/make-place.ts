/**
 * Creates the database and the retention policy that an export names for its points. Exports of InfluxDB do not tell how
 * long a policy keeps points, so it then keeps them for ever, and the user is told.
 */

import { ClientError } from '../../client/client-error.js'
import type { Target } from '../../client/target.js'
import { quoteName } from '../../client/text/quote-influxql.js'
import { ask } from '../ask.js'
import { defaultPolicyOf, toDuration, USUAL_POLICY } from '../backfill/carry-metadata.js'
import type { ExportContext } from './export-sections.js'
import { type PolicySettings, parsePolicySettings } from './policy-settings.js'

export interface Making {
  readonly target: Target
  /** Places that are known to exist; this one is added. */
  readonly made: Set<string>
  readonly warn: (text: string) => void
}

export async function makePlace(
  { database, retentionPolicy: policy, policySettings = '' }: Omit<ExportContext, 'section'>,
  { target, made, warn }: Making,
): Promise<void> {
  const place = `${database}\0${policy}`
  if (database === '' || made.has(place)) return
  const settings = parsePolicySettings(policySettings)
  await createDatabase(target, database, policy, settings)
  made.add(place)
  if (policy === '') return
  const name = `${quoteName(policy)} ON ${quoteName(database)}`
  const read = async () => {
    const rows = await ask(target, `SHOW RETENTION POLICIES ON ${quoteName(database)}`)
    return rows.find(({ values }) => values['name'] === policy)?.values
  }
  if ((await read()) === undefined) {
    // Another file of the same export may have created the database, with a policy that is never used.
    const isDefault = settings?.isDefault === true && !(await defaultPolicyOf(target, database)).isChosen
    await runStatement(target, `CREATE RETENTION POLICY ${name} ${printTerms(settings)}${isDefault ? ' DEFAULT' : ''}`)
  }
  const duration = toDuration(String((await read())?.['duration']))
  if (settings !== null && duration !== toDuration(settings.duration)) {
    const change = `ALTER RETENTION POLICY ${name} DURATION ${settings.duration}`
    warn(`the policy ${policy} of ${database} keeps points for ${duration}; as in the export: ${change}`)
  }
  if (settings === null && duration === 'INF' && policy !== USUAL_POLICY) {
    warn(
      `the policy ${policy} of ${database} now keeps points forever, because the export does not include its duration. ` +
        `SHOW RETENTION POLICIES ON ${quoteName(database)} shows it on the old server; then set it here: ` +
        `ALTER RETENTION POLICY ${name} DURATION <duration>, and DEFAULT at the end if it is the default`,
    )
  }
}

/** A new database gets the default policy of the export. */
async function createDatabase(
  target: Target,
  database: string,
  policy: string,
  settings: PolicySettings | null,
): Promise<void> {
  const known = await ask(target, 'SHOW DATABASES')
  if (known.some(({ values }) => values['name'] === database)) return
  const terms = settings?.isDefault === true ? ` WITH ${printTerms(settings)} NAME ${quoteName(policy)}` : ''
  await runStatement(target, `CREATE DATABASE ${quoteName(database)}${terms}`)
}

function printTerms(settings: PolicySettings | null): string {
  if (settings === null) return 'DURATION INF REPLICATION 1'
  const shard = settings.shardDuration === '' ? '' : ` SHARD DURATION ${settings.shardDuration}`
  return `DURATION ${settings.duration} REPLICATION 1${shard}`
}

/** Ignores the conflict when the statement creates something that exists. */
export async function runStatement(target: Target, text: string): Promise<void> {
  try {
    await ask(target, text)
  } catch (error) {
    if (!(error instanceof ClientError) || error.kind !== 'conflict') throw error
  }
}
