/** Shows the progress of a backfill from its state directory, also while the backfill runs. */

import { setTimeout as sleep } from 'node:timers/promises'
import { Flags } from '@oclif/core'
import { printStatus } from '../../cli/backfill/print-status.ts'
import { openState, stateFlag } from '../../cli/backfill/state-flag.ts'
import { BaseCommand } from '../../cli/base-command.ts'
import type { BackfillStatus as Status } from '../../operations/backfill/backfill-status.ts'
import { describeConflict } from '../../operations/backfill/describe-left-out.ts'

const WATCH_MS = 2000

export default class BackfillStatus extends BaseCommand {
  static override summary = 'Show the progress of a backfill'
  static override description = `Reads only the state directory, and contacts neither source nor target.

EXIT CODES
  0 done   2 wrong flag   6 no backfill in that directory`
  static override seeAlso = ['backfill run', 'backfill verify']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --state ./bf',
    '<%= config.bin %> <%= command.id %> --state ./bf --watch',
  ]
  static override flags = {
    ...stateFlag,
    watch: Flags.boolean({ summary: 'Print it again every two seconds until it is done.' }),
  }

  async run() {
    const { flags } = await this.parse(BackfillStatus)
    const { addStatuses, statusOf } = await import('../../operations/backfill/backfill-status.ts')
    const { conflictsOf, withoutConflicts } = await import('../../operations/backfill/backfill-plan.ts')
    const state = await openState(flags.state)
    for (;;) {
      // Read before the journal, so that a run that has just finished does not look stopped.
      const { isInUse } = state
      const parts = state.begun().map((part) => {
        const plan = part.readPlan()
        const isUndecided = part.readSettings().choice === 'fail'
        const status = statusOf(isUndecided ? withoutConflicts(plan) : plan, part.readJournal())
        return { status, conflicts: isUndecided ? conflictsOf(plan) : [] }
      })
      const status = addStatuses(parts.map((part) => part.status))
      this.log(printStatus(status))
      for (const conflict of parts.flatMap(({ conflicts }) => conflicts)) this.log(describeConflict(conflict))
      const isDone = status.measurements.every((each) => each.isDone)
      if (!isDone && !isInUse)
        this.logToStderr('the backfill is not running; to resume it, run the same backfill command again')
      if (!flags.watch || isDone) return toDocument(status)
      await sleep(WATCH_MS)
    }
  }
}

function toDocument({ database, measurements, pointCount, rowCount, rejectedCount }: Status) {
  return {
    schema: 'hyperbyte.backfill.status/2',
    database,
    measurements: measurements.map((each) => ({
      database: each.database,
      retention_policy: each.retentionPolicy,
      measurement: each.measurement,
      fraction_done: each.fractionDone,
      done: each.isDone,
      points: each.pointCount,
      rejected: each.rejectedCount,
    })),
    points: pointCount,
    rows: rowCount,
    rejected: rejectedCount,
  }
}
