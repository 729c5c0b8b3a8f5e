/** A seed gives a history: rounds of changes and events, each of which ends with a read. */

import { type History, REPAIRS, RESTORES, type Step, type Write, type WrongClock } from '../history.ts'
import type { Action } from '../model/repair.ts'
import type { Every } from '../model/rollup.ts'
import { DAY, HOUR, SECOND } from '../model/times.ts'
import { VIEW_POLICY, type View } from '../model/view.ts'
import { Dice } from './dice.ts'
import {
  generateCloseQuestions,
  generateCopy,
  generatePriorQuestions,
  generateQuestions,
  generateViews,
} from './generate-question.ts'
import { generateRepairs } from './generate-repair.ts'
import { FIELDS, MEASUREMENTS, SMALL_MEASUREMENTS, SPARSE_FIELDS } from './names.ts'

const QUESTIONS_PER_ROUND = 24
/** The bits of an integer: at the limits of each width in which the product keeps it, and of a float's digits. */
const BITS = [4, 4, 8, 8, 9, 16, 17, 32, 33, 55, 64]

type Event = (dice: Dice, views: readonly View[]) => Step[]

/** Each round has the next of these. So a few short histories with neighbouring seeds have them all. */
const EVENTS: readonly Event[] = RESTORES.flatMap((how, i): Event[] => [
  (dice) => [
    ...(dice.chance(0.5) || how === 'merge' ? [{ kind: 'backup' } as const, ...changes(dice)] : []),
    { kind: `restore-${how}`, ...dice.openRange(), writes: times(3, () => write(dice)) },
  ],
  [
    (dice: Dice): Step[] => [...expire(dice), write1(dice)],
    (dice: Dice): Step[] => [{ kind: 'export', format: 'line', isByDay: dice.chance(0.3) }],
    (dice: Dice): Step[] => [{ kind: 'lose', choice: dice.below(1000) }],
    (dice: Dice): Step[] => [{ kind: 'backfill', isOffline: dice.chance(0.5) }],
    createAgain,
    (dice: Dice): Step[] => [{ kind: 'export', format: dice.pick(['csv', 'jsonl', 'parquet']), isByDay: false }],
    (dice: Dice): Step[] => [{ kind: 'tier' }, { kind: 'lose', choice: dice.below(1000) }],
    drop,
    (dice: Dice, views: readonly View[]): Step[] => [...expire(dice), write1(dice), ...createAgain(dice, views)],
  ][i],
])

export function generateHistory(seed: number, roundCount: number): History {
  const dice = new Dice(seed)
  const views = generateViews(dice)
  const repairDice = new Dice(seed)
  const rollupDice = new Dice(seed)
  const shapeDice = new Dice(seed)
  const clockDice = new Dice(seed)
  const fluxDice = new Dice(seed)
  const hasRollup = seed % 2 === 1
  const isLarge = seed % 3 === 0
  const isMoving = seed % 4 < 2
  const steps: Step[] = [write1(dice), write1(dice), { kind: 'write', write: { ...write(dice), database: 'other' } }]
  if (isLarge) steps.push({ kind: 'write', write: largeWrite(dice) })
  for (const view of dice.shuffled(views)) steps.push({ kind: 'create-view', view, isTargetShort: dice.chance(0.5) })
  for (let round = 0; round < roundCount; round++) {
    const questions = [...generateQuestions(dice, QUESTIONS_PER_ROUND), ...generatePriorQuestions(rollupDice)]
    const ask: Step = { kind: 'ask', questions }
    const roundStart = steps.length
    if ((seed + round) % 6 === 1) steps.push(...smallTables(shapeDice))
    if ((seed + round) % 6 === 4) steps.push({ kind: 'write', write: sparseWrite(shapeDice) })
    steps.push(...changes(dice), ...overwrites(dice))
    if ((seed + round) % 5 === 2) steps.push({ kind: 'switch-layout' }, { kind: 'merge', isAwaited: false })
    if (isMoving) steps.push({ kind: 'move', isCutOver: false })
    if (hasRollup) steps.push(...rollUp(rollupDice, round))
    // The same questions, while the rows travel from memory to the bucket.
    if ((seed + round) % 4 === 1) {
      steps.push(ask, { kind: 'flush', isAwaited: true }, ask, { kind: 'merge', isAwaited: true }, ask)
      steps.push({ kind: 'tier' }, { kind: 'restart', tuning: dice.below(1000) }, ask, ...changes(dice))
    }
    steps.push(...repairs(repairDice, REPAIRS[(seed * roundCount + round) % REPAIRS.length]))
    if ([2, 4, 5].includes((seed + round) % 6)) steps.push(jumpClock(clockDice))
    if (round === 0 && dice.chance(0.4)) steps.push(...expire(dice))
    steps.push(...EVENTS[(seed * roundCount + round) % EVENTS.length](dice, views))
    if (dice.chance(0.4)) steps.push(...changes(dice))
    if (repairDice.chance(0.5)) steps.push(...repairs(repairDice, repairDice.pick(REPAIRS)))
    if ((seed + round) % 2 === 0)
      steps.push({ kind: (seed + round) % 4 === 0 ? 'flux-task' : 'flux-to', question: generateCopy(fluxDice) })
    if ((seed + round) % 3 === 1) steps.push({ kind: 'restore-at', writes: [write(new Dice(seed + round))] })
    const isArchived = steps.slice(roundStart).some(({ kind }) => kind === 'restore-at')
    if (isArchived)
      steps.splice(round === 0 ? 0 : roundStart, 0, {
        kind: 'begin-archive',
        isEncrypted: new Dice(seed + round).chance(0.25),
      })
    steps.push({ kind: 'read' }, ask)
    if (isMoving) steps.push({ kind: 'move', isCutOver: (seed + round) % 3 !== 0 })
  }
  steps.push(...closeUp(dice))
  return { setting: { ...dice.setting, isLarge }, steps: steps.map((step) => ({ ...step, node: dice.below(3) })) }
}

function changes(dice: Dice): Step[] {
  return times(2 + dice.below(4), () => [
    dice.pick([write1, write1, write1, write1, write1, remove, remove, rare])(dice),
    ...(dice.chance(0.6) ? [maintenance(dice)] : []),
  ]).flat()
}

/** Raw data expires behind a rollup. Then a delete and a write meet the cutoff. */
function rollUp(dice: Dice, round: number): Step[] {
  const { start, groupLengths } = dice.setting
  const length = groupLengths.autogen
  const every = dice.pick<Every>(length === HOUR ? ['5m', '15m'] : length === DAY ? ['15m', '3h'] : ['3h', '1d'])
  const time = start + BigInt(Math.min(round + dice.below(2), 3)) * length
  const from = start + BigInt(dice.below(24)) * dice.tick + dice.pick([0n, 1n])
  const adoption: Step = { kind: 'adopt-rollup', missed: write(dice) }
  return [
    { kind: 'create-rollup', every },
    { kind: 'expire', policy: 'autogen', time, isKilled: dice.chance(0.2) },
    ...(dice.chance(0.3) ? [adoption] : []),
    {
      kind: 'delete',
      database: 'db',
      where: dice.tagCondition(),
      start: from,
      end: from + dice.tick * dice.pick([2n, 30n]),
    },
    write1(dice),
  ]
}

function jumpClock(dice: Dice): Step {
  return { kind: 'jump-clock', ...wrongClock(dice), write: write(dice) }
}

export function wrongClock(dice: Dice): WrongClock {
  const [there, back] = times(2, () => dice.pick(['running', 'running', 'restart', 'kill'] as const))
  const days = dice.pick([-100_000, -200, -0.125, 0.125, 400, 1826])
  return { days, there, back, isEverywhere: dice.chance(0.5) }
}

function repairs(dice: Dice, action: Action['kind']): Step[] {
  const some = generateRepairs(dice, action).map(
    (repair): Step => ({ kind: `repair-${action}`, repair, isInterrupted: dice.chance(0.15) }),
  )
  const endings: Step[][] = [[], [{ kind: 'undo-repair' }], [{ kind: 'drop-repair' }]]
  return [...some, ...(dice.chance(0.4) ? [maintenance(dice)] : []), ...dice.pick(endings)]
}

/** Small changes to the points of one write, each of which a view must follow by itself. A delete meets the merge of their files. */
function overwrites(dice: Dice): Step[] {
  const first: Write = {
    ...write(dice),
    database: 'db',
    policy: 'autogen',
    hostCount: 2,
    order: 'by-time',
    hasJitter: false,
  }
  const { start, step, count, measurement } = first
  const timeOf = (number: number): bigint => start + BigInt(number) * step
  const again = (): Write => {
    const from = dice.pick([0, dice.below(count), count - 1])
    const place = dice.pick([
      { start: timeOf(from), count: 1 + dice.below(count - from) },
      { start: dice.time() - dice.tick, step: dice.tick, count: 2 },
      { start: dice.time(), step: SECOND / 10n, count: 10 },
    ])
    const { fields, seed } = write(dice)
    return { ...first, ...place, fields: dice.shuffled(fields).slice(0, 1), hasConflict: false, seed }
  }
  const flush: Step = { kind: 'flush', isAwaited: true }
  const small = times(3, (): Step[] => [{ kind: 'read-views' }, { kind: 'write', write: again() }, flush])
  const from = dice.below(count)
  const hole = { start: timeOf(from), end: timeOf(dice.pick([from + 1, count - 1, count])) }
  const deletion: Step = { kind: 'delete', database: 'db', measurement, ...hole }
  const merge: Step[] = dice.chance(0.5) ? [{ kind: 'merge', isAwaited: false }] : []
  return [{ kind: 'write', write: first }, flush, ...small.flat(), { kind: 'read-views' }, ...merge, deletion]
}

/** Random bounds and limits rarely meet single points. These questions are about one second with a hole, which a restore then fills. */
function closeUp(dice: Dice): Step[] {
  const [start, step] = [dice.time() + 5n * SECOND, SECOND / 10n]
  const place = {
    database: 'db',
    policy: 'autogen',
    measurement: 'cpu',
    start: start - 50n * step,
    step,
    count: 60,
  } as const
  const fields = [{ name: 'f', type: 'float', density: 1, bits: 16 } as const]
  const hole = { start: start + 2n * step, end: start + BigInt(3 + dice.below(2)) * step }
  const around = { start, end: start + BigInt(5 + dice.below(3)) * step }
  const ask: Step = { kind: 'ask', questions: generateCloseQuestions(dice, around) }
  return [
    {
      kind: 'write',
      write: { ...write(dice), ...place, fields, firstHost: 0, hostCount: 2, order: 'by-time', hasJitter: false },
    },
    { kind: 'flush', isAwaited: true },
    { kind: 'backup' },
    { kind: 'delete', database: 'db', measurement: 'cpu', ...hole },
    ask,
    ...(dice.chance(0.4) ? [{ kind: 'restore-merge', ...hole, writes: [] } as const, ask] : []),
  ]
}

export function maintenance(dice: Dice): Step {
  const [isAwaited, tuning] = [dice.chance(0.6), dice.below(1000)]
  return dice.pick<Step>([
    ...times(3, () => ({ kind: 'flush' as const, isAwaited })),
    { kind: 'merge', isAwaited },
    { kind: 'run-views' },
    dice.pick<Step>([{ kind: 'tier' }, { kind: 'flush', isAwaited }]),
    { kind: 'restart', tuning },
    { kind: 'kill', tuning },
  ])
}

function write1(dice: Dice): Step {
  return { kind: 'write', write: write(dice) }
}

function write(dice: Dice): Write {
  const [hostCount, count] = dice.pick([
    [1, 1],
    [2, 5],
    [3, 40],
    [4, 120],
    [2, 400],
    [150, 2],
  ])
  const start = dice.chance(0.4) ? dice.setting.start : dice.time()
  const widest = (dice.end - start) / BigInt(count)
  const step = dice.pick([dice.tick, dice.tick, dice.tick * 3n, dice.tick / 10n, widest, 1n])
  const names = Object.keys(FIELDS).filter((name) => dice.chance(name === 'v' ? 0.9 : 0.6))
  return {
    database: dice.chance(0.93) ? 'db' : 'other',
    policy: dice.chance(0.85) ? 'autogen' : 'side',
    measurement: dice.pick(MEASUREMENTS),
    firstHost: dice.below(3),
    hostCount,
    hasRack: dice.chance(0.15),
    start,
    step: step < widest ? step : widest,
    count,
    order: dice.pick(['by-time', 'by-time', 'by-series', 'shuffled']),
    hasJitter: dice.chance(0.2),
    fields: names.map((name) => ({
      name,
      type: dice.pick(FIELDS[name]),
      density: dice.pick([1, 1, 1, 0.5, 0.05]),
      bits: dice.pick(BITS),
    })),
    hasConflict: dice.chance(0.1),
    seed: dice.below(2 ** 31),
  }
}

/** One file gets several blocks, and a series lies in two of them. */
function largeWrite(dice: Dice): Write {
  const { start, groupLengths } = dice.setting
  const place = {
    database: 'db',
    policy: 'autogen',
    measurement: 'cpu',
    start: start + 3n * groupLengths.autogen,
  } as const
  const { fields, ...rest } = write(dice)
  return {
    ...rest,
    ...place,
    fields: fields.slice(-4),
    order: 'by-time',
    hostCount: 3,
    count: 3000,
    step: dice.tick / 125n,
  }
}

/** A few points in each of many measurements, at about the same time. One of them is dropped from its shared file. */
function smallTables(dice: Dice): Step[] {
  const place = { database: 'db', policy: 'autogen', start: dice.time(), step: SECOND, hostCount: 1, count: 2 } as const
  const writes = SMALL_MEASUREMENTS.map((measurement): Step => {
    const { fields, ...rest } = write(dice)
    return { kind: 'write', write: { ...rest, ...place, measurement, fields: fields.slice(0, 2) } }
  })
  return [...writes, maintenance(dice), { kind: 'drop-measurement', measurement: dice.pick(SMALL_MEASUREMENTS) }]
}

/** Most of its points have a field set of their own. */
function sparseWrite(dice: Dice): Write {
  const fields = SPARSE_FIELDS.map((name) => ({ name, type: 'float' as const, density: 0.45, bits: 16 }))
  return { ...write(dice), fields, start: dice.time(), step: dice.tick / 200n, hostCount: 2, count: 200 }
}

function remove(dice: Dice): Step {
  const where = dice.joined(
    () => dice.tagCondition(),
    () => dice.tagCondition(),
  )
  const database = dice.chance(0.9) ? 'db' : 'other'
  const measurement = dice.maybe(0.8, () => dice.pick(MEASUREMENTS))
  if (dice.chance(0.15)) return { kind: 'drop-series', database, measurement, where }
  const start = dice.time() + dice.pick([0n, 1n])
  const end = start + dice.pick([1n, dice.tick, dice.tick * 5n, dice.tick * 24n])
  return {
    kind: 'delete',
    database,
    measurement,
    policy: measurement && dice.maybe(0.25, () => dice.pick(['autogen', 'side', VIEW_POLICY])),
    ...(dice.chance(0.6) ? { where, ...dice.openRange() } : { start, end }),
  }
}

function rare(dice: Dice): Step {
  return dice.pick<Step>([
    { kind: 'select-into', question: generateCopy(dice) },
    { kind: 'drop-measurement', measurement: dice.pick(MEASUREMENTS) },
    { kind: 'drop-shard', policy: dice.pick(['autogen', 'autogen', 'side']), time: dice.time() },
  ])
}

function expire(dice: Dice): Step[] {
  const time = dice.setting.start + BigInt(dice.below(3)) * dice.setting.groupLengths.autogen
  return [{ kind: 'expire', policy: dice.chance(0.85) ? 'autogen' : 'side', time, isKilled: dice.chance(0.3) }]
}

function createAgain(dice: Dice, views: readonly View[]): Step[] {
  const view = dice.pick(views)
  return [{ kind: 'drop-view', name: view.name }, ...changes(dice), { kind: 'create-view', view }]
}

function drop(dice: Dice, views: readonly View[]): Step[] {
  return [
    { kind: 'drop-policy' },
    ...changes(dice),
    { kind: 'drop-database', database: dice.pick(['db', 'other']) },
    write1(dice),
    ...views.map((view) => ({ kind: 'create-view' as const, view })),
  ]
}

export function times<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, make)
}
