/**
 * Builds the commands and flags that messages show. People paste them into a shell, and any device that may write can choose a name
 * in them. A test fails for a template that puts a value after a flag or a command without this tag.
 */

type Argument = string | number | bigint

/** Quotes each value of a template as one argument for a shell, and a list as one argument for each item. */
export function shell(text: TemplateStringsArray, ...values: readonly (Argument | readonly Argument[])[]): string {
  return String.raw({ raw: text }, ...values.map((value) => [value].flat().map(String).map(quote).join(' ')))
}

/** Double quotes keep the strings of InfluxQL readable. Control characters become escapes, because a terminal gets them masked. */
function quote(word: string): string {
  if (/^[\w@%+=:,./-]+$/.test(word)) return word
  if (/[\p{Cc}\p{Bidi_Control}]/u.test(word)) return `$'${word.replace(/[^ -~]+|['\\!]/g, escapeBytes)}'`
  return word.includes("'") && !/["$`\\!]/.test(word) ? `"${word}"` : `'${word.replaceAll("'", `'\\''`)}'`
}

function escapeBytes(text: string): string {
  return Array.from(new TextEncoder().encode(text), (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')
}
