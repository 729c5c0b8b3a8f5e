/**
 * A place in the change feed. To consumers it is an opaque token.
 *
 *   run id "-" last record that was read [ "-" rows or series of the next record that were read ]
 */

export interface Position {
  readonly run: string
  readonly sequence: bigint
  readonly itemCount: number
}

export function printPosition({ run, sequence, itemCount }: Position): string {
  return `${run}-${sequence}${itemCount === 0 ? '' : `-${itemCount}`}`
}

/** Null when the text is no position. */
export function parsePosition(text: string): Position | null {
  const match = /^([0-9a-f]{16})-(\d{1,19})(?:-(\d{1,10}))?$/.exec(text)
  return match && { run: match[1], sequence: BigInt(match[2]), itemCount: Number(match[3] ?? 0) }
}
