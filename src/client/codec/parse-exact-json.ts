/**
 * Parses JSON and keeps integers beyond 2^53 exact: they become `bigint`, all other numbers `number`. Time-series servers
 * print 64-bit integers, which `JSON.parse` alone would round.
 */

export type ExactJson = null | boolean | number | bigint | string | ExactJson[] | { [key: string]: ExactJson }

/** Matches strings and numbers. Strings are matched so that digits inside them stay unchanged. */
const TOKEN = /"(?:[^"\\]|\\.)*"|-?\d+(?:\.\d+)?(?:[eE][-+]?\d+)?/g
const DIGITS_SAFE = 15
const MARK = '\u0000integer:'

export function parseExactJson(text: string): ExactJson {
  if (!/\d{16}/.test(text)) return JSON.parse(text)
  let isMarked = false
  const marked = text.replace(TOKEN, (token) => {
    if (token[0] === '"' || token.length <= DIGITS_SAFE || !/^-?\d+$/.test(token)) return token
    if (Number.isSafeInteger(Number(token))) return token
    isMarked = true
    return JSON.stringify(MARK + token)
  })
  return isMarked ? JSON.parse(marked, restoreInteger) : JSON.parse(text)
}

function restoreInteger(_key: string, value: unknown): unknown {
  return typeof value === 'string' && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value
}
