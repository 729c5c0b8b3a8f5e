/** PostgreSQL's text of an array with one dimension: `{1,"a b",NULL}`. */

const ITEM = /\s*(?:"((?:[^"\\]|\\.)*)"|((?:[^,"{}\\\s]|\\.)(?:\s*(?:[^,"{}\\\s]|\\.))*))\s*(?:,(?!$)|$)/sy

/** Null when the text is no such array. */
export function parseArrayText(text: string): (string | null)[] | null {
  const trimmed = text.trim()
  if (!trimmed.startsWith('{') || !trimmed.endsWith('}')) return null
  const content = trimmed.slice(1, -1).trim()
  const items: (string | null)[] = []
  for (ITEM.lastIndex = 0; ITEM.lastIndex < content.length;) {
    const [found, quoted, plain] = ITEM.exec(content) ?? []
    if (found === undefined) return null
    items.push(/^null$/i.test(plain ?? '') ? null : (quoted ?? plain).replace(/\\(.)/gs, '$1'))
  }
  return items
}

/** With quotes around every item. */
export function printArrayText(items: readonly (string | null)[]): string {
  return `{${items.map((item) => (item === null ? 'NULL' : `"${item.replace(/["\\]/g, '\\$&')}"`)).join(',')}}`
}
