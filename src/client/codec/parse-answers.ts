/** Parses the text of a chunked answer. Each line is a document. */

import type { QueryAnswer } from '../query-answer.js'
import { parseResponse } from './parse-exact-json.js'

export async function* parseAnswers(pieces: AsyncIterable<string> | Iterable<string>): AsyncGenerator<QueryAnswer> {
  let rest = ''
  for await (const piece of pieces) {
    const lines = (rest + piece).split('\n')
    rest = lines.pop()!
    for (const line of lines) if (line !== '') yield parseResponse<QueryAnswer>(line)
  }
  if (rest.trim() !== '') yield parseResponse<QueryAnswer>(rest)
}
