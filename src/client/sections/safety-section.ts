/** The jobs that a safety check has stopped since the start. A node without any has no such section. */

import type { Engine } from '../../engine/index.ts'
import { count, type JsonOf, listOf, object, text } from '../documents/read-json.ts'
import { metricGroup } from './metric-group.ts'
import type { Problem, Section, SectionSources } from './section.ts'

const readFailedCheck = object({ job: text, count, violation: text })

type FailedChecks = readonly JsonOf<typeof readFailedCheck>[]

export const SAFETY_PROBLEM = {
  code: 'safety_check_failed',
  severity: 'critical',
  hint: 'the job has kept its input files, and is retried; make a backup, and report this bug with hyperbyte debug bundle',
} as const

const metrics = [
  metricGroup(['job_kind'], countsOf, {
    safety_check_failures_total: ['Times that a safety check has stopped this kind of job.', (failed) => failed.count],
  }),
]

export const safetySection = {
  title: 'Safety checks',
  scope: 'node',
  read: listOf(readFailedCheck),
  measure,
  metrics,
  reasons,
  places: { safety_check_failed: ['safety_check_failed', 'log'] },
} satisfies Section<FailedChecks>

/** Prometheus sets the label `job` itself. */
function countsOf({ state }: SectionSources<FailedChecks>) {
  return state?.map((failed) => ({ job_kind: failed.job, count: failed.count }))
}

function measure(engine: Engine): FailedChecks | null {
  const failed = engine.failedChecks()
  return failed.length === 0 ? null : failed
}

function reasons(failed: FailedChecks): Problem[] {
  return failed.map(({ job, violation }) => ({
    text: `a safety check has stopped the ${job}: ${violation}`,
    ...SAFETY_PROBLEM,
  }))
}
