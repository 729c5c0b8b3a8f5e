/** Puts common table expressions before a query, which may have its own. */

export function withDefinitions(body: string, definitions: readonly string[]): string {
  if (definitions.length === 0) return body
  const [start] = /^with\b(\s+recursive\b)?/i.exec(body) ?? []
  const list = definitions.join(', ')
  return start === undefined ? `WITH ${list} ${body}` : `${start} ${list},${body.slice(start.length)}`
}
