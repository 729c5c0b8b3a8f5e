/** The status of repairs. A running one is a notice, which shows its progress. One that waits is a warning. */

import { shorten } from '../../engine/client.ts'
import type { Engine } from '../../engine/index.ts'
import { count, type JsonOf, listOf, object, oneOf, optional, text } from '../documents/read-json.ts'
import { formatCount } from '../text/format-number.ts'
import { metricGroup } from './metric-group.ts'
import type { Problem, Section, SectionSources } from './section.ts'

const readRepair = object({
  id: count,
  database: text,
  statement: text,
  state: oneOf('done', 'running'),
  points: count,
  /** As the preview has counted them. Newer points can make `points` larger. */
  expectedPoints: count,
  lastError: optional(text),
})

type RepairState = JsonOf<typeof readRepair>

/** A statement may have 65,536 characters. */
const STATEMENT_CHARACTERS_MAX = 200

const metrics = [
  metricGroup(['database', 'id'], visibleRepairs, {
    repair_points_changed: ['Points that the running repair has changed.', (repair) => repair.points],
    repair_points_expected: ['Points that its preview has counted.', (repair) => repair.expectedPoints],
    repair_waiting: ['1 while the repair waits after an error, else 0.', (repair) => repair.lastError !== null],
  }),
]

export const repairSection = {
  title: 'Repairs',
  scope: 'database',
  read: listOf(readRepair),
  measure,
  metrics,
  reasons,
  notices,
  places: { repair_waits: ['repair_waits', 'log'], repair_runs: ['repair_runs', 'log'] },
} satisfies Section<readonly RepairState[]>

function visibleRepairs({ state, isVisible }: SectionSources<readonly RepairState[]>): RepairState[] {
  return running(state ?? []).filter(({ database }) => isVisible(database))
}

function measure(engine: Engine): RepairState[] | null {
  const repairs = engine.repairs.list().map(({ pointCount, expectedCount, error, ...rest }) => ({
    ...rest,
    points: pointCount,
    expectedPoints: expectedCount,
    lastError: error,
  }))
  return repairs.length === 0 ? null : repairs
}

function reasons(repairs: readonly RepairState[]): Problem[] {
  return running(repairs).flatMap((repair) => {
    if (repair.lastError === null) return []
    const text = `${nameOf(repair)} waits at ${progressOf(repair)}: ${repair.lastError}`
    const hint = `correct the cause, and the repair resumes automatically; ${wayOut(repair)}`
    return [{ code: 'repair_waits', severity: 'warning', text, hint }]
  })
}

function notices(repairs: readonly RepairState[]): Omit<Problem, 'severity'>[] {
  return running(repairs).flatMap((repair) => {
    if (repair.lastError !== null) return []
    const text = `${nameOf(repair)} is at ${progressOf(repair)}: ${shorten(repair.statement, STATEMENT_CHARACTERS_MAX)}`
    return [{ code: 'repair_runs', text, hint: wayOut(repair) }]
  })
}

function running(repairs: readonly RepairState[]): RepairState[] {
  return repairs.filter(({ state }) => state === 'running')
}

function nameOf({ id, database }: RepairState): string {
  return `repair ${id} of ${database}`
}

function progressOf({ points, expectedPoints }: RepairState): string {
  const total = Math.max(points, expectedPoints)
  const percent = total === 0 ? 0 : Math.floor((100 * points) / total)
  return `${percent}% (${formatCount(points)} of ${formatCount(total)} points)`
}

function wayOut({ id }: RepairState): string {
  return `STOP REPAIR ${id} stops it after its current time range`
}
