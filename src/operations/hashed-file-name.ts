import { createHash } from 'node:crypto'

/** File systems allow names of 255 bytes, and the hash and an ending follow this part. */
const ESCAPED_CHARS_MAX = 180

/** A file name that is unique to `name`, also when it is long or the disk ignores case: `escaped~hash`. */
export function hashedFileName({ name, escaped }: { name: string; escaped: string }): string {
  return `${escaped.slice(0, ESCAPED_CHARS_MAX)}~${createHash('sha256').update(name).digest('hex').slice(0, 16)}`
}
