/** Lines without a timestamp get the time of their request. Within one series, they overwrite each other's fields. Pure. */

const FIELD = /^[^ =]+=(?:[-+]?[\d.]+(?:e[-+]?\d+|i|u)?|t|f|true|false)$/i

export const OVERWRITE_HINT = 'add timestamps, or send each line by itself with "hyperbyte write --batch 1"'

/** Says what the lines of one request lose; null when no value is overwritten. */
export function checkOverwrites(lines: readonly string[]): string | null {
  const written = new Set<string>()
  let count = 0
  for (const line of lines) {
    const keys = untimedKeysOf(line)
    if (keys.some((key) => written.has(key))) count++
    for (const key of keys) written.add(key)
  }
  if (count === 0) return null
  const subject = count === 1 ? '1 line without a timestamp overwrites' : `${count} lines without a timestamp overwrite`
  return `${subject} earlier values of the same series in one request`
}

/** A key of series and field for each value of the line; none when the line has a timestamp. */
function untimedKeysOf(line: string): string[] {
  if (/^-?\d+$/.test(line.slice(line.lastIndexOf(' ') + 1))) return []
  const masked = line.trim().replace(/\\./gs, (pair) => `\\${pair.charCodeAt(1)};`)
  const [series] = masked.split(' ', 1)
  const fields = masked
    .slice(series.length)
    .trimStart()
    .replace(/="[^"]*"/g, '=0')
  // The server refuses a line with an invalid value, so that line overwrites nothing.
  if (!fields.split(',').every((field) => FIELD.test(field))) return []
  const [measurement, ...tags] = series.split(',')
  const seriesKey = [measurement, ...tags.sort()].join()
  return fields.split(',').map((field) => `${seriesKey} ${field.split('=', 1)[0]}`)
}
