/** Corrects the points in a box: lists each of them and the statement, runs it on request, and offers its undo. */

import { useState } from 'react'
import type { SessionPolicy } from '../../../client/documents/session-document.js'
import { countedWithCommas } from '../../../client/text/format-counted.js'
import { formatTime } from '../../../engine/client.js'
import { type Box, type Correction, type Preview, previewBox, repairBox } from '../../model/box-repair.js'
import type { Choice } from '../../model/choice.js'
import { formatMoment, parseClock, printClock } from '../../model/time-span.js'
import { describeTags } from '../../model/traces.js'
import { useAction } from '../hooks/use-action.js'
import { useLoad } from '../hooks/use-load.js'
import { useServer } from '../hooks/use-server.js'
import { useView } from '../hooks/use-view.js'
import { Input, readForm, reveal, Segments } from '../parts/controls.js'
import { PagedTable } from '../parts/paged-table.js'
import { Failure, Loading, Notice, Warnings } from '../parts/states.js'
import { UndoButton } from './repairs-panel.js'

interface CorrectProps {
  readonly policy: SessionPolicy
  readonly choice: Choice
  readonly box: Box | null
  onBox(box: Box | null): void
  onRepair(): void
}

interface Done {
  readonly id: number
  readonly pointCount: number
  readonly previewCount: number
}

const OPEN_LINE_COUNT_MAX = 12
const ACTIONS = { delete: 'Delete', set: 'Set', scale: 'Scale' } as const

export function Correct(props: CorrectProps) {
  const { session } = useServer()
  const { policy, choice, box, onBox, onRepair } = props
  const [last, setLast] = useState<Done | 'undone' | null>(null)
  const note = (outcome: Done | 'undone') => {
    setLast(outcome)
    onBox(null)
    onRepair()
  }
  if (session.is_on_clickhouse)
    return (
      <Notice kind="info">
        ClickHouse has no repairs. To correct a point, write it again with the right value. To remove points, run a
        DELETE with their tags and times.
      </Notice>
    )
  if (policy.is_rollup)
    return (
      <Notice kind="info">This is a rollup. Correct the raw points in their own bucket, and the rollup follows.</Notice>
    )
  if (box) return <Boxed {...props} box={box} onDone={note} />
  return (
    <div className="correct">
      {last === 'undone' && <Notice kind="success">The repair is undone.</Notice>}
      {last !== null && last !== 'undone' && (
        <Notice kind={last.pointCount === last.previewCount ? 'success' : 'warning'}>
          <span>
            Repair {last.id} has changed {countedWithCommas(last.pointCount, 'point')}.{' '}
            {last.pointCount !== last.previewCount &&
              `The preview had ${last.previewCount}, so a client has written there meanwhile. `}
            {session.is_admin ? 'You' : 'An admin'} can undo it for seven days.
          </span>
          <UndoButton policy={policy} id={last.id} onDone={() => note('undone')} />
        </Notice>
      )}
      <p>
        <b>Drag a box around the wrong points in the chart.</b> Nothing changes before you confirm.
      </p>
      <BoxForm choice={choice} onBox={onBox} />
    </div>
  )
}

function Boxed({ policy, choice, box, onBox, onDone }: CorrectProps & { readonly box: Box; onDone(done: Done): void }) {
  const { client, session } = useServer()
  const [correction, setCorrection] = useState<Correction>({ action: 'delete', operand: '' })
  const [hasChanged, setHasChanged] = useState(false)
  const { action, operand } = correction
  const isComplete = action === 'delete' || operand.trim() !== ''
  const preview = useLoad(isComplete ? [box, correction] : null, (signal) =>
    previewBox(client, choice, box, correction, signal),
  )
  const shown = preview.isLoading ? undefined : preview.value
  const repairing = useAction()
  const repair = async () => {
    const outcome = await repairBox(client, choice, box, correction, shown!)
    if (outcome.kind === 'repaired') return onDone({ ...outcome, previewCount: shown!.changeCount })
    setHasChanged(true)
    preview.reload()
  }
  const hasRollup = session.policies.some(({ database, is_rollup }) => is_rollup && database === policy.database)
  return (
    <div className="correct">
      <div className="row inline" ref={reveal}>
        <Segments
          label="Correction"
          options={ACTIONS}
          value={action}
          onChange={(action) => setCorrection({ action, operand: '' })}
        />
        {action !== 'delete' && (
          <Input
            key={action}
            label={action === 'set' ? 'New value' : 'Factor'}
            inputMode="decimal"
            size={12}
            value={operand}
            onChange={({ target }) => setCorrection({ action, operand: target.value })}
          />
        )}
        <span className="spacer" />
        <button type="button" onClick={() => onBox(null)}>
          Cancel
        </button>
        <button
          type="button"
          className="danger"
          disabled={!shown?.changeCount || repairing.isRunning}
          onClick={() => repairing.run(repair)}
        >
          {ACTIONS[action]} {shown ? countedWithCommas(shown.changeCount, 'point') : 'points'}
        </button>
      </div>
      {hasChanged && (
        <Notice kind="warning">
          The points have changed since the preview, so nothing was done. Check the new preview.
        </Notice>
      )}
      <Failure error={preview.error ?? repairing.error} />
      {(preview.isLoading || repairing.isRunning) && (
        <Loading>{repairing.isRunning ? 'Repairing…' : 'Looking for the points…'}</Loading>
      )}
      <Warnings texts={shown?.warnings ?? []} />
      {shown?.points.length === 0 && (
        <Notice kind="info">
          The box has no points. Draw it around the tip of a spike.
          {hasRollup && ' Where the raw points have expired, the chart shows a rollup. To correct that, type a REPAIR.'}
        </Notice>
      )}
      {shown && shown.points.length > 0 && <Points preview={shown} field={choice.field.name} />}
    </div>
  )
}

function Points({ preview, field }: { readonly preview: Preview; readonly field: string }) {
  const { isUtc } = useView()
  return (
    <>
      <PagedTable
        label="Points that would change"
        columns={['Time', 'Series', field, 'Becomes']}
        rows={preview.points}
        cellsOf={({ timeNs, tags, value, after }) => [
          formatMoment(formatTime(timeNs), isUtc),
          describeTags(tags),
          String(value),
          String(after ?? 'deleted'),
        ]}
      />
      <details open={preview.statement.split('\n').length <= OPEN_LINE_COUNT_MAX}>
        <summary>The statement</summary>
        <pre>{preview.statement}</pre>
      </details>
    </>
  )
}

function BoxForm({ choice, onBox }: Pick<CorrectProps, 'choice' | 'onBox'>) {
  const { isUtc } = useView()
  const apply = ({ from, to, low, high }: Readonly<Record<string, string>>) =>
    onBox({ startMs: parseClock(from, isUtc), endMs: parseClock(to, isUtc), low: Number(low), high: Number(high) })
  const time = { type: 'datetime-local', step: 1, min: '1679-01-01T00:00', max: '2260-01-01T00:00' }
  return (
    <details>
      <summary>Type the box instead</summary>
      <form className="row" onSubmit={(event) => apply(readForm(event))}>
        <Input label="From" name="from" {...time} defaultValue={printClock(choice.startMs, isUtc).slice(0, 19)} />
        <Input label="Before" name="to" {...time} defaultValue={printClock(choice.endMs, isUtc).slice(0, 19)} />
        <Input label="Lowest value" name="low" type="number" step="any" />
        <Input label="Highest value" name="high" type="number" step="any" />
        <button type="submit">Preview</button>
      </form>
    </details>
  )
}
