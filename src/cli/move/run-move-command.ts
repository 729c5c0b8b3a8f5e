/** Connects `hyperbyte move` to its two servers and its state directory, asks before a new move, and words the outcome. */

import { ClientError } from '../../client/client-error.ts'
import type { ServerReport } from '../../client/documents/move-documents.ts'
import type { HttpClient } from '../../client/http-client.ts'
import { countedWithCommas } from '../../client/text/format-number.ts'
import { StateDirectory } from '../../operations/backfill/state-directory.ts'
import { abortMove, type TargetFate } from '../../operations/move/abort-move.ts'
import { checkMove, type Reports } from '../../operations/move/check-move.ts'
import { MoveRecord } from '../../operations/move/move-record.ts'
import { readDocument, withEitherLogin } from '../../operations/move/move-server.ts'
import { runMove } from '../../operations/move/run-move.ts'
import { type LockedRun, type LockedRunContext, runLocked } from '../backfill/run-locked.ts'
import { confirmDestruction } from '../confirm-destruction.ts'
import { OperationError } from '../failure/operation-error.ts'
import type { ServerFlagValues } from '../flags/connection-flags.ts'
import { type SourceFlagValues, withSource } from '../flags/source-flags.ts'
import { log } from '../log/command-log.ts'
import { withClient } from '../open-client.ts'
import type { OperationSummary } from '../operation-summary.ts'
import { resumeCommand } from '../resume-command.ts'

export type MoveFlagValues = ServerFlagValues &
  SourceFlagValues &
  LockedRun['flags'] &
  Readonly<Record<'cut-over' | 'abort' | 'force' | 'dry-run' | 'yes', boolean>> & {
    readonly source: string
    readonly state: string
    readonly 'max-pause': number
  }

type Clients = Record<'source' | 'target' | 'heir', HttpClient>

const SCHEMA = 'hyperbyte.move/1'

const ANEW = 'For another move, start it with a new data directory and a new clickhouse.database.'
const TARGET_FATES = {
  emptied: 'The target is empty, and ready for another move.',
  closed: `The target keeps its points, and refuses changes. ${ANEW}`,
  untouched:
    'The target is unchanged. If the cut-over has finished, it still accepts changes, so keep clients away from it.',
} satisfies Record<TargetFate, string>

export function runMoveCommand(flags: MoveFlagValues): Promise<OperationSummary> {
  const resume = () => resumeCommand(process.argv.slice(2))
  return withSource(flags.source, { ...flags, 'read-consistency': 'one' }, (source) =>
    withClient({ ...flags, 'read-consistency': 'quorum' }, async (target) => {
      const heir = await target.withLoginOf(source)
      const clients = { source, target: target.stayWithNode(), heir }
      const run = (around: LockedRunContext) =>
        flags.abort ? abort(clients, flags, around) : move(clients, flags, around)
      return await runLocked({ state: new StateDirectory(flags.state), flags, resume }, run).finally(() => heir.close())
    }),
  )
}

async function move(clients: Clients, flags: MoveFlagValues, { reporter, signal }: LockedRunContext) {
  const { source, target, heir } = clients
  const saved = MoveRecord.read(flags.state)
  source.stayWithNode(saved?.facts.node)
  await requireSameVersion(clients)
  const readReport = (client: HttpClient) => readDocument(client, 'report', signal)
  const isCopying = saved === null || saved.facts.stage === 'copying'
  const reports: Reports = {
    source: await readReport(source),
    target: await (isCopying
      ? readReport(target).catch(explainTargetLogin)
      : withEitherLogin([heir, target], readReport)),
  }
  checkMove(reports, saved?.facts ?? null)
  if (saved === null || flags['dry-run']) {
    await checkNewMove(source, reports)
    for (const line of describePlan(reports.source)) log.warn(line)
    if (flags['dry-run']) return summarise('planned', [], {})
    await confirmDestruction(`move ${source.name} to ${target.name}`, flags.yes)
  }
  const instances = { source: reports.source.instance, target: reports.target.instance }
  const record = saved ?? MoveRecord.begin(flags.state, { instances, node: source.node })
  const pauseMsMax = flags['cut-over'] ? flags['max-pause'] : null
  const pauseMs = await runMove({ ...clients, record, reports, pauseMsMax, progress: reporter, signal })
  const { stage, provedCount } = record.facts
  const proof = `${countedWithCommas(provedCount, 'point')} compared equal`
  if (stage === 'copying') {
    const next = resumeCommand(process.argv.slice(2), { add: ['--cut-over'] })
    const lines = [`The target is up to date: ${proof}. Clients still use the source.`, `To finish, run: ${next}`]
    return summarise('copied', lines, { proved_points: provedCount })
  }
  const pause = pauseMs === null ? '' : ` Writers were refused for ${(pauseMs / 1000).toFixed(1)} s.`
  const lines = [`Moved: ${proof}, and the metadata is equal too.${pause}`, ...describeRest(target.name)]
  const details = {
    proved_points: provedCount,
    pause_ms: pauseMs && Math.round(pauseMs),
  }
  return summarise('moved', lines, details)
}

function explainTargetLogin(error: unknown): never {
  if (!(error instanceof ClientError) || error.kind !== 'denied') throw error
  const hint =
    "give an admin's login in --to; on a new server, first create one with hyperbyte user create NAME --admin"
  throw new ClientError('denied', `the target refuses the login: ${error.message}`, { hint, cause: error })
}

async function requireSameVersion({ source, target }: Clients): Promise<void> {
  const [from, to] = await Promise.all([source.ping(), target.ping()])
  const foreign = [from, to].find(({ isHyperbyte }) => !isHyperbyte)
  if (foreign !== undefined) {
    const hint = 'copy the data of an InfluxDB with hyperbyte backfill run'
    throw new OperationError(`${foreign.host} is no HyperbyteDB`, { exit: 'usage', hint })
  }
  if (from.version === to.version) return
  const text = `the source has version ${from.version}, and the target ${to.version}`
  throw new OperationError(text, { exit: 'conflict', hint: 'upgrade both to the same release' })
}

async function checkNewMove(source: HttpClient, { target }: Reports): Promise<void> {
  if (!target.hasClickHouse) {
    const hint =
      'start it with --storage clickhouse; between servers on Parquet, restore a backup, which keeps all views'
    throw new OperationError('the target does not keep its rows in ClickHouse', { exit: 'conflict', hint })
  }
  // Its refusal names the setting that turns the feed on.
  await source.getText('/api/v1/changes', { search: { from: 'now' } })
}

async function abort(clients: Clients, flags: MoveFlagValues, { signal }: LockedRunContext) {
  const record = MoveRecord.read(flags.state)
  await confirmDestruction(`give up the move to ${clients.target.name}`, flags.yes)
  const fate = await abortMove({ ...clients, record, isForced: flags.force, signal })
  return summarise('aborted', ['The source accepts changes.', TARGET_FATES[fate]], { target: fate })
}

function summarise(outcome: string, lines: readonly string[], details: object): OperationSummary {
  return { lines, document: { schema: SCHEMA, outcome, ...details }, exitCode: 0 }
}

/** The words of `hyperbyte move`: its plan, and what the operator has to do afterwards. Pure. */
function describePlan({ counts, views }: ServerReport): string[] {
  const moved = Object.entries(counts).map(([noun, count]) =>
    countedWithCommas(count, noun, `${noun.replace(/y$/, 'ie')}s`),
  )
  return [
    `The move transfers ${moved.join(', ')}, and all other metadata. These replace the users and tokens of the target.`,
    'On ClickHouse, these things change:',
    '- REPAIR, new rollups, materialized views, tiering, the change feed and the archive of the WAL are refused.',
    ...views.flatMap(describeView),
  ]
}

function describeRest(target: string): string[] {
  return [
    `Send all clients to ${target}. The source refuses all changes, and answers queries with its old points.`,
    'These are not moved: configuration files, backups, and the saved points for undoing repairs.',
  ]
}

function describeView({
  database,
  name,
  sourcePolicy,
  targetPolicy,
  continuation,
}: ServerReport['views'][number]): string[] {
  if (continuation === null)
    return [
      `- The rollup ${name} of ${database} is closed. Queries of old times still read it, and ${sourcePolicy} keeps all points from then on.`,
    ]
  const end = `- The view ${name} of ${database} ends, and its results stay in ${targetPolicy}.`
  if ('reason' in continuation) return [`${end} No continuous query can replace it: ${continuation.reason}.`]
  return [
    `${end} You can replace it as follows, but that misses fields that are added later and points that arrive late:`,
    ...continuation.queries.map(({ text }) => `    ${text}`),
  ]
}
