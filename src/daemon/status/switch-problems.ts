/** The problems of a server that has taken the place of InfluxDB, for the log of its start and for its status. */

import type { SwitchProblem } from '../../client/documents/debug-documents.ts'
import { type Engine, isVersion2, type MetaState } from '../../engine/index.ts'

/** What `serve` knows about the switch of a data directory. */
export interface SwitchWatch {
  readonly isFromVersion2: boolean
  readonly problems: (hasBackup: boolean) => readonly SwitchProblem[]
}

const OPT_IN: SwitchProblem = {
  code: 'influxdb_version',
  severity: 'notice',
  text: 'this server has replaced InfluxDB 2.x, but still behaves like InfluxDB 1.x where the two differ',
  hint: 'run hyperbyte influxdb-version 2, which first lists what would change',
}

/** `watch` is absent without a switch. */
export function switchProblemsOf({ catalog: { meta }, backups }: Engine, watch?: SwitchWatch): SwitchProblem[] {
  const isBehind = !isVersion2(meta) && (watch?.isFromVersion2 || isSetUpAsVersion2(meta))
  return [...(watch?.problems(backups.list().length > 0) ?? []), ...(isBehind ? [OPT_IN] : [])]
}

/** The setup of 0.7.0 has left no other trace than its bucket and the first token. */
function isSetUpAsVersion2({ hasHadAliases, tokens: [first] = [] }: MetaState): boolean {
  return hasHadAliases === true && first?.name === 'setup' && first.scopes.includes('admin')
}
