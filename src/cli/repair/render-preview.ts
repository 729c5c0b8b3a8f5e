/** Prints the result of EXPLAIN REPAIR for people: the sample like a diff, the warnings, and last the counts. Pure. */

export interface Preview {
  readonly pointCount: number
  readonly conflictCount: number
  /** As line protocol. `after` is '' for a point that goes. */
  readonly sample: readonly { readonly before: string; readonly after: string }[]
  readonly warnings: readonly string[]
}

/** A string field may have a megabyte. */
const LINE_CHARACTERS_MAX = 1000

export function renderPreview({ pointCount, conflictCount, sample, warnings }: Preview): string {
  const lines = sample.flatMap(({ before, after }) => [`- ${before}`, ...(after === '' ? [] : [`+ ${after}`])])
  const rest = pointCount - sample.length
  return [
    ...lines.map((line) => `  ${asOneLine(line)}`),
    ...(rest > 0 ? [`  … and ${rest.toLocaleString('en-US')} more`] : []),
    ...warnings.map((text) => `warning: ${asOneLine(text)}`),
    `${counted(pointCount, 'point')} would change, with ${counted(conflictCount, 'conflict')}`,
  ].join('\n')
}

/** A line feed in a string field must not look like another line of the preview. */
function asOneLine(text: string): string {
  const line = text.replaceAll('\n', '\\n')
  return line.length > LINE_CHARACTERS_MAX ? `${line.slice(0, LINE_CHARACTERS_MAX)}…` : line
}

function counted(count: number, noun: string): string {
  return `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`
}
