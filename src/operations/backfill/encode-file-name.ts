import { hashedFileName } from '../hashed-file-name.js'

/** The file name for a database, policy or measurement. A name with capitals gets a hash, because the disk may ignore case. */
export function encodeFileName(name: string, isHashed = /[A-Z]/.test(name)): string {
  const escaped = escapeName(name)
  return isHashed ? hashedFileName({ name, escaped }) : escaped
}

/** Escapes everything but letters, digits and `-_`. */
function escapeName(name: string): string {
  return encodeURIComponent(name).replace(
    /[.!~*'()]/g,
    (c) => `%${c.charCodeAt(0).toString(16).toUpperCase().padStart(2, '0')}`,
  )
}
