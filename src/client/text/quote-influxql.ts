/** Quotes names and texts for InfluxQL. Names always need quotes, because they may be keywords or contain any character. */

export function quoteName(name: string): string {
  return `"${name.replace(/[\\"\n]/g, escapeCharacter)}"`
}

export function quoteText(text: string): string {
  return `'${text.replace(/[\\'\n]/g, escapeCharacter)}'`
}

function escapeCharacter(character: string): string {
  return character === '\n' ? '\\n' : `\\${character}`
}
