/** Quotes a string as Go's encoding/json does, which also escapes the characters that are special in HTML. */
export function quoteGoJson(text: string): string {
  return JSON.stringify(text).replace(
    /[<>&\u2028\u2029]/g,
    (found) => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
}
