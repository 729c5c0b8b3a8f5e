/** A timestamp in seconds is also a valid one in nanoseconds, so the server stores its point in January 1970 without an error. */

import { shell } from '../engine/client.ts'
import { Question } from '../operations/question.ts'
import { coarseUnitOf, coarseUnitOfLine, UNIT_NAMES } from '../operations/transfer/format-of-text.ts'

/** Returns a warning for a line that is sent as nanoseconds, or null. `setting` is the flag or command that sets the unit. */
export function checkPrecision(line: string, setting: string): string | null {
  const unit = coarseUnitOfLine(line)
  if (unit === null) return null
  return `the timestamps look like ${UNIT_NAMES[unit]}, but are read as nanoseconds, which puts the points in 1970; use "${setting} ${unit}"`
}

/** Call it without `--precision`. Throws a `Question`. `start`: the first lines of the input that is called `name`. */
export function refuseCoarseTimes(name: string, start: string): void {
  const unit = coarseUnitOf(start)
  if (unit === null) return
  const answers = [shell`--precision ${unit}`, '--precision ns']
  throw new Question(
    `the times in ${name === '-' ? 'stdin' : name} look like ${UNIT_NAMES[unit]}, not nanoseconds; use "${answers[0]}", or ns if the points really are from 1970`,
    { answers, sample: start.split(/\r?\n/, 3).flatMap((line) => (line === '' ? [] : [[line]])) },
  )
}
