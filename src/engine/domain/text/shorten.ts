/** Keeps messages short when they quote text or list names of any length. */

export function shorten(text: string, characterCountMax: number): string {
  return text.length > characterCountMax ? `${text.slice(0, characterCountMax)}…` : text
}

/** `a, b and 3 more`. */
export function listFirst(names: readonly string[], countMax: number, separator = ', '): string {
  const more = names.length > countMax ? ` and ${names.length - countMax} more` : ''
  return names.slice(0, countMax).join(separator) + more
}
