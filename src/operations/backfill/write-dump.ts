/** Writes a database of a running server to files. The directory of the dump also keeps the progress. */

import { ClientError } from '../../client/client-error.ts'
import {
  type BackfillContext,
  type BackfillScope,
  type ReadingPace,
  readingOptions,
  type SourceAddress,
} from './backfill-options.ts'
import { refuseOtherDatabase, refuseOtherScope } from './check-state.ts'
import { RunTally, writePoints } from './copy-points.ts'
import { DumpSink } from './dump-sink.ts'
import { connectSource, required } from './open-source.ts'
import { ServerSource } from './server-source.ts'
import type { StateDirectory } from './state-directory.ts'

export interface DumpOptions {
  /** The directory of the dump. The caller has locked it. */
  readonly state: StateDirectory
  readonly source: SourceAddress
  /** Absent: that of the dump that has begun. */
  readonly database?: string | undefined
  readonly scope: BackfillScope
  readonly pace: ReadingPace
}

export async function writeDump(options: DumpOptions, context: BackfillContext): Promise<RunTally> {
  const { state, scope, pace } = options
  const saved = state.hasPlan ? state.readPlan() : null
  refuseOtherDatabase([options.database], state)
  refuseOtherScope(scope, state)
  const { isEmpty, isInterrupted, isPlanned } = state.readJournal()
  if (!isEmpty && isPlanned && !isInterrupted) {
    const hint = 'a finished dump cannot be extended; name a new directory with --out'
    throw new ClientError('conflict', `${state.path} already has a finished dump`, { hint })
  }
  const url = required(options.source.address ?? saved?.source.url, '--source URL')
  await using client = await connectSource(url, options.source, context.signal)
  const source = await ServerSource.open(client, options.source)
  const database = required(options.database ?? saved?.source.database, '--database NAME')
  const plan = saved ?? (await source.plan({ ...scope, database, isEstimated: false, areNamesChecked: true }))
  state.save(plan, { hosts: null, dataDir: null, targetDatabase: database, choice: 'keep' })
  const tally = new RunTally()
  await writePoints({
    ...readingOptions(source, pace, context),
    source,
    plan,
    journal: state.openJournal(),
    tally,
    choice: 'keep',
    openSink: (slice) => new DumpSink({ directory: state.path, database, slice, rejected: context.rejected }),
  })
  return tally
}
