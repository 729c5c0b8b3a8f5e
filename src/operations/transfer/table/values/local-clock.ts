/**
 * Converts local times of a zone to UTC. When clocks are set back, they show an hour twice. The rows of a series prove
 * which of the two they mean only if their clock always advances, except for one step back:
 *
 *   by more than half an hour                       02:45 → 02:00
 *   or by so much that their step stays the same    01:00 → 02:00 → 02:00
 *
 * Grid operators label a period with its end, but on the clock of its start. Such a time has the offset of the moment before it.
 */

import { shell } from '../../../../engine/client.ts'
import { DAY_NS, momentsAt, zoneOffsetOf } from '../../../../engine/index.ts'
import { REPEATED_HOURS, type RepeatedHour, TableFault } from '../cell.ts'
import type { TimeWishes } from './decide-time.ts'
import { fixedOffsetNs } from './parse-zone.ts'
import type { LocalTimeResolver } from './read-time.ts'

/** The offset of the zone at each moment. A zone may also be a fixed offset. */
export function offsetsOf(zone: string): (ns: bigint) => bigint {
  const fixedNs = fixedOffsetNs(zone)
  return fixedNs === null ? zoneOffsetOf(zone) : () => fixedNs
}

/** The consecutive rows of one series in the repeated hour. */
interface Pass {
  readonly firstNs: bigint
  readonly isNewestFirst: boolean
  /** How often the clock has not advanced, and how often it has gone back. */
  haltCount: number
  backCount: number
  isProven: boolean
}

interface LastRow {
  readonly localNs: bigint
  readonly stepNs: bigint | null
  readonly pass: Pass | null
}

/** It remembers rows, so each reading of a file needs its own. */
export class LocalClock {
  readonly #zone: string
  readonly #offsetAt: (ns: bigint) => bigint
  readonly #choice: RepeatedHour | undefined
  readonly #lastRows = new Map<string, LastRow>()
  readonly #passes: Pass[] = []
  readonly #isHourEnding: boolean
  /** Reads the same rows as ends of periods, for `check`; null = the user has said what they are. */
  readonly #asEnds: LocalClock | null
  /** The first time that the clocks skip. */
  #skippedNs: bigint | null = null
  /** Names the series of the row that `toUtc` gets next. */
  seriesOfRow: () => string = () => ''
  /** Why `toUtc` has returned null. The caller resets it. */
  refusal: string | null = null

  constructor(zone: string, { repeatedHour, isHourEnding }: Pick<TimeWishes, 'repeatedHour' | 'isHourEnding'>) {
    this.#zone = zone
    this.#offsetAt = offsetsOf(zone || 'UTC')
    this.#choice = repeatedHour
    this.#isHourEnding = isHourEnding === true
    this.#asEnds = isHourEnding === undefined ? new LocalClock(zone, { isHourEnding: true }) : null
    if (this.#asEnds !== null) this.#asEnds.seriesOfRow = () => this.seriesOfRow()
  }

  readonly toUtc: LocalTimeResolver = (localNs) => {
    if (this.#zone === '' || this.#zone === 'UTC') return localNs
    const { moments, isNear } = this.#momentsAt(localNs)
    if (!isNear) return moments[0]
    this.#asEnds?.toUtc(localNs)
    if (moments.length === 0) {
      this.#skippedNs ??= localNs
      return this.#refuse('skip this time when they go forward')
    }
    const pass = this.#follow(localNs, moments)
    if (pass === null || this.#choice === 'first') return moments[0]
    if (this.#choice === 'second') return moments[1]
    if (this.#choice === 'skip') return this.#refuse('show this time twice')
    if (pass.backCount > 1) return this.#refuse('go back once, but the rows go back a second time')
    return moments[pass.isNewestFirst ? 1 - pass.backCount : pass.backCount]
  }

  /** Call it after the last row. Throws `TableFault` when the rows leave a doubt, and the user has not chosen. */
  check(path: string, sample: TableFault['sample']): void {
    const endNs = this.#findHourEnding()
    if (endNs !== null) {
      throw new TableFault(
        `${path}: is each time the end of a period? Only then do the rows around ${printClock(endNs)} fit the change of clocks in ${this.#zone}. Add --hour-ending if so, or else --no-hour-ending. If the clock ignores daylight saving time, give --timezone an offset such as GMT-6`,
        { answers: ['--hour-ending', '--no-hour-ending', '--timezone ZONE'], sample },
      )
    }
    const doubt = this.#passes.find(({ isProven }) => !isProven)
    if (doubt === undefined || this.#choice !== undefined) return
    throw new TableFault(
      `${path}: the clocks of ${this.#zone} show ${printClock(doubt.firstNs)} twice, and the rows do not show which hour they mean. If they are from several sensors, add --tags. Otherwise, --repeated-hour skips these rows, takes the first or the second hour, or trusts their order`,
      { answers: REPEATED_HOURS.map((choice) => shell`--repeated-hour ${choice}`), sample },
    )
  }

  /** A time that fits the change of clocks only if the rows are ends of periods; null = there is none. */
  #findHourEnding(): bigint | null {
    const ends = this.#asEnds
    if (ends === null || ends.#skippedNs !== null) return null
    const provenIn = (clock: LocalClock) => clock.#passes.find(({ isProven }) => isProven)?.firstNs ?? null
    return this.#skippedNs ?? (provenIn(this) === null ? provenIn(ends) : null)
  }

  #momentsAt(localNs: bigint): ReturnType<typeof momentsAt> {
    if (!this.#isHourEnding) return momentsAt(localNs, this.#offsetAt)
    const { moments, isNear } = momentsAt(localNs - 1n, this.#offsetAt)
    return { moments: moments.map((ns) => ns + 1n), isNear }
  }

  /** Notes the row. Returns null if its time occurs only once. */
  #follow(localNs: bigint, [first, second]: readonly bigint[]): Pass | null {
    const series = this.seriesOfRow()
    const last = this.#lastRows.get(series)
    const stepNs = last === undefined ? null : distance(last.localNs, localNs)
    let pass = last?.pass && distance(last.pass.firstNs, localNs) < DAY_NS ? last.pass : null
    if (last !== undefined && pass !== null) {
      const forwardNs = pass.isNewestFirst ? last.localNs - localNs : localNs - last.localNs
      const shiftNs = (second ?? first) - first
      const isSteady = shiftNs > 0n && shiftNs + forwardNs === last.stepNs
      if (forwardNs <= 0n)
        pass.isProven = ++pass.haltCount === 1 && (isSteady || -2n * forwardNs > shiftNs) && shiftNs > 0n
      if (forwardNs < 0n || (forwardNs === 0n && isSteady)) pass.backCount++
      // Hourly rows are two in that hour, never three.
      else if (shiftNs > 0n && last.stepNs === 0n) pass.isProven = false
    }
    if (second === undefined) pass = null
    else if (pass === null) {
      pass = {
        firstNs: localNs,
        isNewestFirst: localNs < (last?.localNs ?? localNs),
        haltCount: 0,
        backCount: 0,
        isProven: false,
      }
      this.#passes.push(pass)
    }
    this.#lastRows.set(series, { localNs, stepNs, pass })
    return pass
  }

  #refuse(what: string): null {
    this.refusal = `the clocks of ${this.#zone} ${what}`
    return null
  }
}

function printClock(localNs: bigint): string {
  return new Date(Number(localNs / 1_000_000n)).toISOString().slice(0, 16).replace('T', ' ')
}

function distance(a: bigint, b: bigint): bigint {
  return a < b ? b - a : a - b
}
