/** Plans CREATE ROLLUP: a command for its policy, and one for its view. After a crash between the two, the same statement completes it. */

import { HyperbyteError } from '../../domain/errors.js'
import { rangeSetOf, subtractRanges } from '../../domain/range-set.js'
import { ALL_TIME, earlier, intersection, later } from '../../domain/time-range.js'
import type { CreateRollup } from '../../influxql/ast.js'
import { formatDuration } from '../../influxql/duration.js'
import { formatTime, quoteIdent } from '../../influxql/print-expr.js'
import { requireDatabase } from '../../metadata/apply-meta-command.js'
import type { CreateView, ViewDefinition } from '../../metadata/materialized-view.js'
import type { Database, MetaCommand, RetentionPolicy } from '../../metadata/meta-state.js'
import type { Catalog } from '../catalog.js'
import { checkDuration, shardGroupDurationNs } from '../ddl/policy-durations.js'
import type { SelectContext } from '../select-context.js'
import { requirePolicy } from '../show/require-database.js'
import { checkViewPolicies } from '../views/check-view.js'
import { viewQueryOf } from '../views/view-query.js'
import { compareAdopted } from './compare-adopted.js'
import { parseRollupField, printRollupSelect, printSeam, rollupField } from './rollup.js'
import { firstTime } from './rollup-points.js'

const SECOND_NS = 1_000_000_000n
const DAY_NS = 86_400n * SECOND_NS

export interface NewRollup {
  readonly database: Database
  readonly source: RetentionPolicy
  readonly target: RetentionPolicy
  readonly definition: ViewDefinition
}

/** Checks all that needs no points. Throws `invalid`, `unsupported` and the not-found errors. */
export function defineRollup(statement: CreateRollup, catalog: Catalog, createdNs: bigint): NewRollup {
  if (catalog.rollupRefusal !== null) throw new HyperbyteError('unsupported', catalog.rollupRefusal)
  const { intervalNs, durationNs } = statement
  const database = requireDatabase(catalog.meta.databases, statement.database)
  const sourcePolicy = requirePolicy(database, statement.retentionPolicy)
  const name = `${sourcePolicy}_${formatDuration(intervalNs)}`
  if (intervalNs <= 0n || intervalNs % SECOND_NS !== 0n || DAY_NS % intervalNs !== 0n) {
    throw refusal(name, 'the interval must be whole seconds and divide a day, as 5m, 1h and 1d do')
  }
  checkDuration(durationNs)
  const [source, existing] = [policyOf(database, sourcePolicy)!, policyOf(database, name)]
  const target = {
    name,
    shardGroupDurationNs: shardGroupDurationNs(0n, durationNs),
    replication: 1,
    ...existing,
    durationNs,
  }
  const select = printRollupSelect(intervalNs)
  const rollup = { intervalNs, adoptedNs: ALL_TIME.startNs }
  const definition = { name, createdNs, sourcePolicy, targetPolicy: name, select, keepsNames: true, rollup }
  const defined = { database, source, target, definition }
  const reason =
    checkNeighbours(defined) ??
    checkDurations(statement, defined) ??
    checkViewPolicies(viewQueryOf(definition), { ...database, retentionPolicies: [source, target] })
  if (reason !== null) throw refusal(name, reason)
  return defined
}

/** Creating the same rollup again is no error. The context must read stored points only. */
export async function planCreateRollup(statement: CreateRollup, context: SelectContext): Promise<MetaCommand[]> {
  const defined = defineRollup(statement, context.catalog, context.request.nowNs)
  const { database, target } = defined
  const existing = policyOf(database, target.name)
  const kind = existing === undefined ? 'create-retention-policy' : 'alter-retention-policy'
  const commands: MetaCommand[] = []
  if (existing?.durationNs !== target.durationNs)
    commands.push({ kind, database: database.name, policy: target, isDefault: false })
  const isNew = (database.views ?? []).every(({ definition }) => definition.name !== target.name)
  return isNew ? [...commands, await planView(statement, defined, context)] : commands
}

function policyOf({ retentionPolicies }: Database, name: string): RetentionPolicy | undefined {
  return retentionPolicies.find((policy) => policy.name === name)
}

function checkNeighbours({ database, source, target }: NewRollup): string | null {
  for (const { definition } of database.views ?? []) {
    const { name, rollup, sourcePolicy, targetPolicy } = definition
    if (rollup === undefined && name === target.name) return 'a materialized view has this name; drop it first'
    if (rollup === undefined && targetPolicy === target.name) return `view ${name} writes into its retention policy`
    if (rollup !== undefined && targetPolicy === source.name) {
      return `${source.name} is a rollup itself; create each rollup on the raw data, ${sourcePolicy}`
    }
    if (rollup !== undefined && sourcePolicy === target.name)
      return `a retention policy of this name has rollup ${name}`
  }
  return null
}

function checkDurations(
  { durationNs, frozenNs }: CreateRollup,
  { database, source, target }: NewRollup,
): string | null {
  if (durationNs === 0n) return null
  const existingNs = policyOf(database, target.name)?.durationNs
  if (existingNs !== undefined && (existingNs === 0n || existingNs > durationNs)) {
    const alter = `ALTER RETENTION POLICY ${quoteIdent(target.name)} ON ${quoteIdent(database.name)} DURATION ${formatDuration(durationNs)}`
    return `its retention policy exists, and keeps points for longer; to let them expire, first run ${alter}`
  }
  // A restore names the frozen buckets, and takes the durations as they were.
  if (source.durationNs < durationNs || frozenNs !== null) return null
  return `its duration must be longer than that of ${source.name}, which is ${formatDuration(source.durationNs)}`
}

async function planView(statement: CreateRollup, defined: NewRollup, context: SelectContext): Promise<CreateView> {
  const { database, source, definition } = defined
  const { name } = definition
  const { intervalNs, frozenNs, keptRanges } = statement
  const { nowNs } = context.request
  if ((frozenNs ?? 0n) > nowNs) throw refusal(name, 'FROZEN BEFORE is in the future')
  checkFields(defined, context.catalog)
  const place = { database: database.name, retentionPolicy: source.name }
  const { lacking, wholeUpToNs } = await compareAdopted(place, { name, intervalNs }, context)
  // A loss that the statement names is no expiry, and does not move the seam.
  const unexpired = { ...ALL_TIME, startNs: source.durationNs === 0n ? ALL_TIME.startNs : nowNs - source.durationNs }
  const explained = rangeSetOf(keptRanges.map((range) => intersection(range, unexpired)))
  const adoptedNs = subtractRanges(lacking, explained).at(-1)?.endNs ?? ALL_TIME.startNs
  if (adoptedNs > nowNs)
    throw refusal(name, 'its retention policy has points of buckets that have not ended; delete them first')
  if (adoptedNs > ALL_TIME.startNs) {
    if (frozenNs === null) await refuseGap(defined, adoptedNs, context)
    context.warnings?.push(`the rollup adopts existing points; ${printSeam({ name, seamNs: adoptedNs })}`)
  } else warnOfOlderRollups(defined, context)
  return {
    kind: 'create-view',
    database: database.name,
    definition: { ...definition, rollup: { intervalNs, adoptedNs } },
    others: (database.views ?? []).map((view) => view.definition.name),
    asked: {
      frozenNs: later(frozenNs ?? ALL_TIME.startNs, earlier(adoptedNs, wholeUpToNs)),
      keptRanges: [...keptRanges, ...lacking],
    },
  }
}

/** Its owner may think that the older rollup can now be shortened. */
function warnOfOlderRollups({ database, source, target }: NewRollup, { catalog, warnings }: SelectContext): void {
  const rawNs = catalog.shardGroups(database.name, source.name)[0]?.startNs ?? ALL_TIME.endNs
  for (const { definition, progress } of database.views ?? []) {
    if (definition.rollup === undefined || definition.sourcePolicy !== source.name) continue
    const [oldest] = catalog.shardGroups(database.name, definition.targetPolicy)
    if (oldest === undefined || oldest.startNs >= earlier(rawNs, progress.floorNs)) continue
    warnings?.push(
      `rollup ${target.name} gets only the raw points that are left; keep ${definition.name}, which has older data`,
    )
  }
}

function checkFields({ database, target: { name } }: NewRollup, catalog: Catalog): void {
  for (const measurement of catalog.measurementsOf(database.name, name)) {
    const types = catalog.fieldTypes({ database: database.name, retentionPolicy: name, measurement }, ALL_TIME)
    for (const key of types.keys()) {
      const field = parseRollupField(key)?.field
      if (
        field !== undefined &&
        (['count', 'first', 'last'] as const).every((value) => types.has(rollupField(value, field)))
      )
        continue
      const found = `${quoteIdent(measurement)} has the field ${quoteIdent(key)}`
      throw refusal(
        name,
        `a retention policy of this name has other points than a rollup's: ${found}; move or drop them first`,
      )
    }
  }
}

/** A query reads one rollup, so none may have a gap that another one fills. */
async function refuseGap(
  { database, source, target }: NewRollup,
  startNs: bigint,
  context: SelectContext,
): Promise<void> {
  const { catalog } = context
  const rawNs = catalog.shardGroups(database.name, source.name).find(({ endNs }) => endNs > startNs)?.startNs
  for (const { definition } of database.views ?? []) {
    const { rollup, sourcePolicy, targetPolicy: retentionPolicy } = definition
    if (rollup === undefined || sourcePolicy !== source.name) continue
    const gap = { startNs, endNs: (rawNs ?? ALL_TIME.endNs) - rollup.intervalNs + 1n }
    for (const measurement of catalog.measurementsOf(database.name, retentionPolicy)) {
      if ((await firstTime({ database: database.name, retentionPolicy, measurement }, gap, context)) === null) continue
      const problem = `its old points end at ${formatTime(startNs)}, and only rollup ${retentionPolicy} has the data after that`
      throw refusal(target.name, `${problem}; move or drop these points first`)
    }
  }
}

function refusal(name: string, reason: string): HyperbyteError {
  return new HyperbyteError('invalid', `cannot create rollup ${name}: ${reason}`)
}
