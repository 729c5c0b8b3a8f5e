/** Compares the options of a run with what its state directory remembers. A contradiction would mix two backfills, so it is refused. */

import { ClientError } from '../../client/client-error.ts'
import { ALL_TIME, formatTime, shell } from '../../engine/client.ts'
import type { BackfillScope } from './backfill-options.ts'
import { conflictsOf, windowOfPlan } from './backfill-plan.ts'
import type { OpenedSource } from './open-source.ts'
import type { TypeChoice } from './settle-types.ts'
import type { StateDirectory } from './state-directory.ts'

function otherBackfill(state: StateDirectory, which: string, hint = 'name another directory with --state') {
  return new ClientError('conflict', `${state.path} belongs to a backfill ${which}`, { hint })
}

export function refuseOtherDatabase(given: readonly (string | undefined)[], state: StateDirectory): void {
  if (!state.hasPlan) return
  const { database } = state.readPlan().source
  if (given.some((name = database) => name !== database)) throw otherBackfill(state, `of ${database}`)
}

/** Refuses a scope with other points than the saved plan has, because the run follows that plan. */
export function refuseOtherScope(
  { window, retentionPolicies, measurements }: BackfillScope,
  state: StateDirectory,
): void {
  const saved = state.begun()[0]?.readPlan()
  if (saved === undefined) return
  const { startNs, endNs } = windowOfPlan(saved)
  const differs = (given: readonly string[], kept: readonly string[] = []): boolean =>
    given.length > 0 && given.toSorted().join() !== kept.toSorted().join()
  // A relative --start is later in each run, so a narrower range passes.
  const isOther = {
    '--start': window.startNs > ALL_TIME.startNs && window.startNs < startNs,
    '--end': window.endNs < ALL_TIME.endNs && window.endNs > endNs,
    '--rp': differs(retentionPolicies, saved.wantedPolicies),
    '--measurement': differs(measurements, saved.wantedMeasurements),
  }
  const flag = Object.entries(isOther).find(([, other]) => other)?.[0]
  if (flag === undefined) return
  const hint = `leave out ${flag} to continue that backfill, or begin a new one in another directory`
  throw otherBackfill(state, `with another ${flag}`, hint)
}

/** Names the flags of an earlier run that still limit a backfill, although this one does not repeat them. */
export function describeRememberedScope(
  state: StateDirectory,
  scope: BackfillScope,
  areViewsCopied: boolean | null,
): Set<string> {
  const unlessRepeated = (flag: string, given: readonly string[], saved: readonly string[] = []) =>
    saved.join() === given.join() ? [] : saved.map((name) => `${flag} ${name}`)
  const notes = new Set<string>()
  for (const part of state.begun()) {
    const plan = part.readPlan()
    const { startNs, endNs } = windowOfPlan(plan)
    const limits = [
      ...(startNs > ALL_TIME.startNs && startNs !== scope.window.startNs
        ? [shell`--start ${formatTime(startNs)}`]
        : []),
      ...(endNs < ALL_TIME.endNs && endNs !== scope.window.endNs ? [shell`--end ${formatTime(endNs)}`] : []),
      ...unlessRepeated('--rp', scope.retentionPolicies, plan.wantedPolicies),
      ...unlessRepeated('--measurement', scope.measurements, plan.wantedMeasurements),
    ]
    if (limits.length > 0)
      notes.add(`${state.path} remembers ${limits.join(' ')}; to change that, run the backfill with a new --state`)
    if (part.readSettings().areViewsSkipped && areViewsCopied === null)
      notes.add(`${state.path} remembers --no-views; backfill run --views clears it`)
  }
  return notes
}

export function refuseOtherSource(source: OpenedSource, state: StateDirectory): void {
  const begun = state.begun()
  const saved = begun[0]?.readJournal().isEmpty === false ? begun[0].readPlan().source : undefined
  if (saved && (saved.files === undefined) !== (source.kind === 'server'))
    throw otherBackfill(state, `from ${saved.url}`)
  if (source.kind === 'server') return
  // A bucket's name or mapping decides where its copy is stored. If that changed between two runs, the bucket would get a second copy.
  for (const { source: earlier, policies } of begun.map((part) => part.readPlan())) {
    for (const { name: policy, alias } of policies) {
      const now = alias && source.findBucket(alias.id)
      if (!now || (now.database === earlier.database && now.retentionPolicy === policy)) continue
      const change = now.name === alias.name ? 'has another mapping' : `was renamed to ${now.name}`
      throw new ClientError(
        'conflict',
        `nothing was copied, because the bucket ${alias.name} ${change} since the last run`,
        {
          hint: `undo that in InfluxDB, where its ID is ${alias.id}, and repeat it on the target after the move`,
        },
      )
    }
  }
}

/** Once something is copied, the name cannot change, because the new one would get only the rest. */
export function chooseName(given: string | null, state: StateDirectory): string | null {
  if (!state.hasPlan) return given
  const saved = state.readSettings().targetDatabase
  if (given === null || given === saved || state.readJournal().isEmpty) return given ?? saved
  throw otherBackfill(state, `into the database ${saved}`)
}

/** A choice holds for later runs. It can change until a field of several types may have been copied with it. */
export function chooseTypes(given: TypeChoice, state: StateDirectory): TypeChoice {
  const saved = state.hasPlan ? state.readSettings().choice : given
  if (given === 'fail' || given === saved) return saved
  const [conflict] = saved === 'fail' || state.readJournal().isEmpty ? [] : conflictsOf(state.readPlan())
  if (conflict === undefined) return given
  const hint = `to choose again, drop ${conflict.measurement} in the target, and name another directory with --state`
  throw otherBackfill(state, `with ${shell`--on-type-conflict ${saved}`}`, hint)
}
