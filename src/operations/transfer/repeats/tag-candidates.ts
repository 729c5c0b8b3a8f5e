/** Says which columns could be tags, by the number of their values and by their names. Pure. */

/** A column with more different values than this, and than half of the rows, would make a series of nearly every row. */
const TAG_VALUES_FEW = 10
export const TAG_VALUES_MAX = 10_000

/** Alone, such a word names the thing that was measured. With another word it may be a reading, as `room_temp` is. */
const THING =
  /^(?:sensor|device|room|station|node|channel|site|host|machine|zone|location|probe|meter|name|raum|gerät|zähler)(?:id)?$/
/** `no` alone is nitric oxide. */
const IDENTIFIER = /(?:^| )(?:id|nr|serial|sn|address|addr|ip)$| (?:no|num|number)$|^(?:id|n[uú]m[eé]ro) |nummer$/

export function areFewForTag(differentCount: number, rowCount: number): boolean {
  return differentCount <= Math.min(TAG_VALUES_MAX, Math.max(TAG_VALUES_FEW, rowCount / 2))
}

/** True for `room`, `sensorId` and `Meter No.`, whose numbers identify things. */
export function isIdentifierName(name: string): boolean {
  const words = wordsOf(name)
  return THING.test(words) || IDENTIFIER.test(words)
}

function wordsOf(name: string): string {
  return name
    .replace(/(\p{Ll})(\p{Lu})/gu, '$1 $2')
    .replace(/[^\p{L}\p{N}]+/gu, ' ')
    .trim()
    .toLowerCase()
}
