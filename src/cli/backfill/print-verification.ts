/** Prints the result of a verification. Pure. */

import { counted } from '../../client/text/format-number.ts'
import { formatTime, shell } from '../../engine/client.ts'
import { COPY_AFRESH } from '../../operations/backfill/check-history.ts'
import { printMeasurementRange } from '../../operations/backfill/describe-left-out.ts'
import type { SliceDifference, Verification } from '../../operations/backfill/verify-backfill.ts'
import type { DifferenceFacts } from '../../operations/backfill/verify-databases.ts'
import { renderTable } from '../output/render-table.ts'
import { formatCount } from '../progress/format-quantity.ts'
import { resumeCommand } from '../resume-command.ts'

export interface NextStepFacts extends DifferenceFacts {
  readonly state: string
  /** The typed flags that say how to reach source and target. */
  readonly connectionFlags: readonly string[]
}

const SHOWN_MAX = 20

const VIEW_STEPS = [
  'the target computes views and rollups from its own raw points. If their results still differ after a run, it has extra points,',
  `      or lacks some that have expired on the source; for an equal copy, ${COPY_AFRESH}`,
]

const COLUMNS = [
  { name: 'DATABASE', align: 'left' },
  { name: 'RP', align: 'left' },
  { name: 'MEASUREMENT', align: 'left' },
  { name: 'FROM', align: 'left' },
  { name: 'FIELD', align: 'left' },
  { name: 'WHAT', align: 'left' },
  { name: 'SOURCE', align: 'right' },
  { name: 'TARGET', align: 'right' },
] as const

export function printVerification(
  { sliceCount, readSliceCount, pointCount, differences }: Verification,
  facts: NextStepFacts,
): string {
  const sampled = readSliceCount === sliceCount ? '' : `, ${sliceCount - readSliceCount} of them only by count`
  const read = `compared ${formatCount(pointCount)} values in ${counted(sliceCount, 'slice')}${sampled}`
  if (differences.length === 0) return `no difference: ${read}`
  const rows = differences
    .slice(0, SHOWN_MAX)
    .map(({ database, retentionPolicy, measurement, startNs, field, what, source, target }) => [
      database,
      retentionPolicy,
      measurement,
      startNs === null ? '' : formatTime(BigInt(startNs)).slice(0, 10),
      field,
      what,
      source,
      target,
    ])
  const more = differences.length > SHOWN_MAX ? `and ${differences.length - SHOWN_MAX} more\n` : ''
  const total = `${counted(differences.length, 'difference')}: ${read}`
  const steps = [
    ...nextSteps(
      differences.filter(({ what }) => what !== 'policy' && what !== 'setting'),
      facts,
    ),
    ...policySteps(differences),
    ...(facts.advice ?? []),
    ...(differences.some((each) => each.measurement !== '' && facts.isOfView?.(each)) ? VIEW_STEPS : []),
  ]
  return `${renderTable(COLUMNS, rows, { isHeaderShown: true })}${more}${total}\n${steps.join('\n')}`
}

/** A policy that only the target has stays as it is. */
function policySteps(differences: readonly SliceDifference[]): string[] {
  return differences
    .filter(({ what, source }) => what === 'policy' && source !== 'none')
    .map(({ database, retentionPolicy, target }) =>
      target === 'none'
        ? `the target lacks the policy ${database}.${retentionPolicy}; backfill run creates it, or says why it does not`
        : `the settings of ${database}.${retentionPolicy} differ; backfill run never shortens a policy, because that deletes points`,
    )
}

/** Suggests what to do. Only differences in counts show that the source has more values than the target. */
function nextSteps(
  differences: readonly SliceDifference[],
  { state, connectionFlags, writerOf, undecided = [] }: NextStepFacts,
): string[] {
  if (differences.length === 0) return []
  const run = ['backfill', 'run', '--state', state, ...connectionFlags]
  if (differences.some(({ what }) => what === 'view')) {
    return [`next: ${resumeCommand(run)} creates the missing views and rollups, or says why it cannot`]
  }
  const isMissing = ({ what, source, target }: SliceDifference): boolean =>
    what === 'missing' || (what === 'count' && Number(source) > Number(target))
  const missing = differences.find(isMissing)
  const conflict = undecided.find(
    (each) => each.database === missing?.database && each.measurement === missing.measurement,
  )
  if (conflict !== undefined) {
    const command = resumeCommand([...run, '--on-type-conflict', 'keep'])
    return [`next: ${command} copies ${conflict.measurement}, which has a field of several types`]
  }
  const changed = differences.filter((each) => isMissing(each) || !['count', 'extra'].includes(each.what))
  if (changed.length === 0)
    return [
      'the only differences are extra points on the target, which were written there or deleted on the source since the copy; use --end TIME to compare only older points',
    ]
  const computed = changed.find((each) => writerOf(each) !== null && !isMissing(each))
  const copied = changed.find((each) => writerOf(each) === null || isMissing(each))
  const steps: string[] = []
  if (computed !== undefined) {
    steps.push(
      `next: the continuous query ${writerOf(computed)} writes ${computed.measurement} on both servers. After a switch, do not copy it again:`,
      '      use hyperbyte cq run on the target for the times that differ, see "Continuous queries" in docs/migrate/backfill.md',
    )
  }
  if (copied !== undefined) {
    const range = printMeasurementRange({ ...copied, startNs: BigInt(copied.startNs!), endNs: BigInt(copied.endNs!) })
    steps.push(
      `next: ${resumeCommand(run)} copies what the source has gained or corrected.`,
      shell`      It deletes nothing, and keeps the target's changes. To overwrite those in the first of these ranges, add --redo ${range}`,
    )
  }
  return steps
}
