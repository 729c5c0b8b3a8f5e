/** Reads time zones as flags and headings write them. A zone is an IANA name, or an offset such as `-08:00`. Pure. */

const OFFSET = /^(?:UTC|GMT)? ?([-+−]) ?(0?\d|1\d|2[0-3])(?::?([0-5]\d))?$/i
/** `Intl` also takes Java's old abbreviations, where `BST` is Bangladesh. IANA has only these names of three letters. */
const SHORT_NAME_OF_IANA = /^(?:UTC|UCT|GMT|[CEMW]ET|[EHM]ST|PRC|RO[CK])$/i

/** null when the text is no zone. */
export function parseZone(text: string): string | null {
  const [, sign, hours, minutes = '00'] = OFFSET.exec(text) ?? []
  if (sign !== undefined) return offsetZone((sign === '+' ? 1 : -1) * (Number(hours) * 60 + Number(minutes)))
  if (text.length === 3 && !SHORT_NAME_OF_IANA.test(text)) return null
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone: text }).resolvedOptions().timeZone
  } catch {
    return null
  }
}

function offsetZone(minutes: number): string {
  const clock = new Date(Math.abs(minutes) * 60_000).toISOString().slice(11, 16)
  return minutes === 0 ? 'UTC' : `${minutes < 0 ? '-' : '+'}${clock}`
}

/** null for a zone that has a name. */
export function fixedOffsetNs(zone: string): bigint | null {
  const [, sign, hours, minutes] = /^([-+])(\d\d):(\d\d)$/.exec(zone) ?? []
  return sign === undefined ? null : (BigInt(sign + hours) * 60n + BigInt(sign + minutes)) * 60_000_000_000n
}

/** Not `CET` or `EST`: people write them above times with daylight saving time too. */
const ZONE_AT_END = /(?:^|[\s,_([])((?:UTC|GMT)(?: ?[-+−] ?[\d:]+)?|[-+]\d\d:?\d\d|[a-z]+\/[\w/+-]+)[)\]]?$/i

/** The zone at the end of the name of a time column: `Date Time, GMT-08:00`, `time (UTC)`. */
export function zoneInName(name: string): string | undefined {
  const [, text] = ZONE_AT_END.exec(name.trim()) ?? []
  return text === undefined ? undefined : (parseZone(text) ?? undefined)
}

const ZONE_WORD = /(?<!\p{L})(?:(?:[ABCEHIJKLMNP]|A[CEKW]|NZ|SA)[SD]T|[CE]ES?T|MES?Z|UTC|GMT)(?!\p{L})/u
const ZONE_PHRASE = /(?:time[ _-]?|zeit)zone|\b(?:Africa|America|Asia|Australia|Europe|Pacific)\/\w+/i

/** The words in which a title or a name speaks of a zone, such as `MST`. */
export function zoneMentionIn(text: string): string | undefined {
  return (ZONE_WORD.exec(text) ?? ZONE_PHRASE.exec(text))?.[0]
}

/** A performance log of Windows names the minutes by which UTC was ahead when the log began. */
export function zoneOfPerformanceLog(name: string): string | undefined {
  const [, bias] = /^\(PDH-[CT]SV [\d.]+\).*\((-?\d{1,3})\)$/.exec(name) ?? []
  return bias === undefined ? undefined : offsetZone(-Number(bias))
}
