/** The repairs of seam histories: those that a rollup can follow before its seam. */

import { type Ledger, lastWins, overlapping, type Reading, type RollupLayer, within, without } from './ledger.js'
import { floorTo, isInside, type Range } from './times.js'

export interface Selection extends Range {
  readonly measurement: string
  readonly host?: string | undefined
  readonly field?: string | undefined
  /** The condition `field > above`. */
  readonly above?: number | undefined
}

export type EditAction =
  | { readonly kind: 'delete' | 'drop' }
  | { readonly kind: 'scale'; readonly slope: number; readonly intercept: number }
  | { readonly kind: 'rename' | 'retag' | 'move' | 'cast'; readonly to: string }
  | { readonly kind: 'shift'; readonly by: bigint }

export interface Edit extends Selection {
  readonly action: EditAction
  readonly onConflict: 'KEEP' | 'REPLACE'
  readonly hasRollups: boolean
}

export function selected(readings: readonly Reading[], selection: Selection): Reading[] {
  const { above } = selection
  return within(readings, selection)
    .filter((each) =>
      (['measurement', 'host', 'field'] as const).every((key) => (selection[key] ?? each[key]) === each[key]),
    )
    .filter(({ value }) => above === undefined || (value as number) > above)
}

/** Returns a time in each bucket before the seam in which only some values meet the condition. */
export function splitTimes(rollup: RollupLayer, selection: Selection): bigint[] {
  const frozen = selected(within(rollup.kept, { end: rollup.seam }), { ...selection, above: undefined })
  return [...rollup.bucketsOf(frozen).values()]
    .filter((all) => ![0, all.length].includes(selected(all, selection).length))
    .map(([{ time }]) => time)
}

/** The time bounds before the seam must be whole buckets. */
export function applyEdit(ledger: Ledger, edit: Edit): void {
  const rollups = edit.hasRollups ? ledger.rollups : []
  const bucketOf = (time: bigint): bigint => floorTo(time, ledger.interval)
  const skipped = new Set(rollups.flatMap((rollup) => splitTimes(rollup, edit)).map(bucketOf))
  const split = (readings: readonly Reading[]): [staying: Reading[], changed: Reading[]] => {
    const meant = selected(readings, edit).filter(({ time }) => !skipped.has(bucketOf(time)))
    return [without(readings, meant), meant.flatMap((each) => resultOf(each, edit.action))]
  }
  for (const rollup of rollups)
    rollup.readings = merged(rollup, ...split(within(rollup.readings, { end: rollup.seam })))
  const [staying, changed] = split(ledger.raw.readings)
  ledger.setRaw(lastWins(edit.onConflict === 'KEEP' ? [...changed, ...staying] : [...staying, ...changed]))
}

/** Whether a shift must be refused: it takes a value across a seam, or moves buckets by a part of their length. */
export function isBadShift({ rollups, raw }: Ledger, edit: Edit): boolean {
  const { action } = edit
  if (action.kind !== 'shift') return false
  return rollups.some(({ kept, seam, interval }) =>
    selected(edit.hasRollups ? kept : raw.readings, edit).some(({ time }) => {
      const [was, is] = [time, time + action.by].map((each) => isInside({ end: seam }, each))
      return was !== is || (was && action.by % interval !== 0n)
    }),
  )
}

function resultOf(reading: Reading, action: EditAction): Reading[] {
  switch (action.kind) {
    case 'delete':
    case 'drop':
      return []
    case 'cast':
      return [reading]
    case 'scale':
      return [{ ...reading, value: (reading.value as number) * action.slope + action.intercept }]
    case 'shift':
      return [{ ...reading, time: reading.time + action.by }]
    default:
      return [{ ...reading, [{ rename: 'field', retag: 'host', move: 'measurement' }[action.kind]]: action.to }]
  }
}

/** Buckets in one place add up, even where their values have the same time. */
function merged(rollup: RollupLayer, staying: readonly Reading[], moved: readonly Reading[]): Reading[] {
  const buckets = rollup.bucketsOf(staying)
  const landed = [...rollup.bucketsOf(moved)].flatMap(([key, own]) => {
    const there = buckets.get(key)
    const isApart = there === undefined || there.at(-1)!.time < own[0].time || own.at(-1)!.time < there[0].time
    return isApart ? own : own.map(overlapping)
  })
  return [...staying, ...landed]
}
