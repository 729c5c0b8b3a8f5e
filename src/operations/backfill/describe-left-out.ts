/** Says what a copy lacks because of fields of several types, or of views that the target could not get. Pure. */

import { formatTime, listFirst, rangeAround, shell, type TimeRange } from '../../engine/client.ts'
import { printStatement } from '../../engine/index.ts'
import { keyOfTable, type Slice } from '../copy/batch.ts'
import { byStart } from '../rows/time-ranges.ts'
import type { TypeConflict } from './backfill-plan.ts'
import type { OpenSlice } from './copy-points.ts'
import type { LeftOutView } from './copy-views.ts'
import { settledField, type TypeChoice } from './settle-types.ts'

export function describeConflict({ database, measurement, place, types }: TypeConflict): string {
  return (
    `${database}: ${measurement} is not copied, because the field ${place} has several types (${types.join(', ')}); ` +
    '--on-type-conflict keep copies each shard group with its type; float, suffix and skip give each field one type'
  )
}

/** For `verify`, which expects in the target only what the choice lets through. */
export function describeUncompared({ database, place, types }: TypeConflict, choice: TypeChoice): string[] {
  const fieldTypes = new Map([[place, types]])
  const skipped = types.filter((type) => settledField({ name: place, type }, fieldTypes, choice) === null)
  if (skipped.length === 0) return []
  return [
    `${database}: the ${skipped.join(' and ')} values of ${place} are not compared, because ${shell`--on-type-conflict ${choice}`} leaves them out`,
  ]
}

export function describeLeftOutView(leftOut: LeftOutView): string[] {
  const { database, view, reason, continuousQueries = [] } = leftOut
  if (leftOut.isIncomplete) return [`${view.title} of ${database} is incomplete: ${reason}`]
  return [
    `left out ${view.title} of ${database}: ${reason}`,
    `  copied results are plain points in ${view.targetPolicy}; do not shorten ${view.sourcePolicy} while nothing aggregates it`,
    ...(view.statement.kind === 'create-rollup'
      ? [
          `  queries of ${view.sourcePolicy} do not read them, so a query of expired times must name ${view.targetPolicy}`,
        ]
      : []),
    `  the source has: ${statementOf(leftOut)}`,
    ...continuousQueries.map((text) => `  to keep aggregating after the last run: ${text}`),
  ]
}

export function statementOf({ database, view }: LeftOutView): string {
  return printStatement({ ...view.statement, database })
}

const OPEN_SHOWN_MAX = 20

const CAUSES = {
  changed: 'the two sides differ, and a copy might overwrite a value of the target or bring back a deleted one',
  lost: 'the target no longer has any of the values that were copied',
}

/** A line for each measurement and cause, and then what to do. None if there is no such slice. */
export function describeOpenSlices(slices: readonly OpenSlice[]): string[] {
  const groups = Map.groupBy(slices, (slice) => `${slice.cause} ${slice.database}\0${keyOfTable(slice)}`)
  const lines = Array.from(groups.values(), (group) => {
    const [{ cause, database, retentionPolicy, measurement, query }] = group
    const table = `${database}.${retentionPolicy}.${measurement}`
    if (cause === 'computed') {
      const { startNs, endNs } = group.reduce<TimeRange>(rangeAround, group[0])
      const command = shell`hyperbyte cq run ${query!.name} -d ${query!.database} --start ${formatTime(startNs)} --end ${formatTime(endNs)}`
      return `the two servers have computed different results in ${table}, perhaps from a part of the points. The target keeps its own; to compute them again, run this there: ${command}`
    }
    const ranges = group.toSorted(byStart).map((range) => shell`${printMeasurementRange(range)}`)
    return `left out a part of ${table}, because ${CAUSES[cause]}: ${listFirst(ranges, 3)}`
  })
  const advice =
    "repeat the command with --redo RANGE to write the source's values there, or with --keep-target RANGE to keep the target as it is. " +
    'RANGE is one of those above, the name of a measurement, or @.. for everything'
  return [
    ...lines.slice(0, OPEN_SHOWN_MAX),
    ...(lines.length > OPEN_SHOWN_MAX ? [`and ${lines.length - OPEN_SHOWN_MAX} more; --json lists all`] : []),
    ...(slices.some(({ cause }) => cause !== 'computed') ? [advice] : []),
  ]
}

/** As `--redo` and `--keep-target` take it. Each of the three names is a JSON string. */
export function printMeasurementRange(range: Slice & { readonly database: string }): string {
  const names = [range.database, range.retentionPolicy, range.measurement].map((name) => JSON.stringify(name))
  return `${names.join('.')}@${formatTime(range.startNs)}..${formatTime(range.endNs)}`
}
